unit_http = executable('unit_http', run_command(together, 'unit_http',
  'parser_test.cpp', 'response_test.cpp', 'server_test.cpp', 'slow_test.cpp', 'tls_test.cpp', check: true).stdout().split(),
  dependencies: [doctest_main_dep, base_dep, base_os_dep, http_dep, dependency('openssl')], override_options: seldom_run)
test('http', unit_http, suite: 'unit')
test('http_loops', unit_http, env: ['HTTP_LOOPS=1'], suite: 'unit')
