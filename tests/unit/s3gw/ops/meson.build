test('ops', executable('unit_ops', run_command(together, 'unit_ops', 'ops_test.cpp', 'request_record_test.cpp', check: true).stdout().split(),
  dependencies: [doctest_main_dep, ops_dep], override_options: seldom_run), suite: 'unit')
