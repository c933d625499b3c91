test('iam', executable('unit_iam', run_command(together, 'unit_iam', 'jwt_test.cpp', 'session_test.cpp', check: true).stdout().split(),
  dependencies: [doctest_main_dep, base_dep, iam_dep, iam_api_dep, sodium_dep], override_options: seldom_run), suite: 'unit')
