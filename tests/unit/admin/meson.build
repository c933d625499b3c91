test('admin', executable('unit_admin', run_command(together, 'unit_admin',
  'audit_test.cpp', 'health_test.cpp', 'last_hour_test.cpp', 'metrics_test.cpp', 'rules_test.cpp', 'sizes_test.cpp', 'unserved_test.cpp',
  'verdict_test.cpp',
  check: true).stdout().split(), dependencies: [doctest_main_dep, admin_dep], override_options: seldom_run), suite: 'unit')
