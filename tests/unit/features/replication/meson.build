test('replication', executable('unit_replication', run_command(together, 'unit_replication',
  'carrier_test.cpp', 'user_sync_plan_test.cpp', 'link_health_test.cpp', 'link_text_test.cpp', 'link_wish_test.cpp', 'merge_test.cpp',
  'rules_test.cpp', 'throttle_test.cpp',
  check: true).stdout().split(), dependencies: [doctest_main_dep, replication_dep, sim_runtime_dep], override_options: seldom_run), suite: 'unit')
