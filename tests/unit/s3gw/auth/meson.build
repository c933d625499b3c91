test('auth', executable('unit_auth', run_command(together, 'unit_auth',
  'aws_examples_test.cpp', 'body_test.cpp', 'chunked_test.cpp', 'md5_test.cpp', 'query_headers_test.cpp', check: true).stdout().split(),
  dependencies: [doctest_main_dep, base_dep, auth_dep], override_options: seldom_run), suite: 'unit')
