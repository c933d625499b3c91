test('access', executable('unit_access', run_command(together, 'unit_access', 'authorize_test.cpp', 'replication_test.cpp', 'rights_test.cpp', check: true).stdout().split(),
  dependencies: [doctest_main_dep, access_dep], override_options: seldom_run), suite: 'unit')
