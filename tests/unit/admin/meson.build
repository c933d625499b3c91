test('admin', executable('unit_admin', run_command(together, 'unit_admin',
  'audit_test.cpp', 'event_health_test.cpp', 'health_test.cpp', 'import_health_test.cpp', 'json_test.cpp', 'last_hour_test.cpp', 'link_health_test.cpp', 'link_wish_test.cpp', 'metrics_test.cpp', 'rules_test.cpp', 'secret_doubt_test.cpp', 'sizes_test.cpp', 'unserved_test.cpp', 'verdict_test.cpp', check: true).stdout().split(),
  dependencies: [doctest_main_dep, base_dep, admin_dep], override_options: seldom_run), suite: 'unit')
