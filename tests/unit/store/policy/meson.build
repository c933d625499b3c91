test('policy', executable('unit_policy', run_command(together, 'unit_policy', 'policy_test.cpp', 'table_test.cpp', check: true).stdout().split(),
  dependencies: [doctest_main_dep, policy_dep, json_dep], override_options: seldom_run), suite: 'unit')
