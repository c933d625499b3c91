test('link', executable('unit_link', run_command(together, 'unit_link', 'carrier_test.cpp', 'merge_test.cpp', 'rules_test.cpp', 'throttle_test.cpp', check: true).stdout().split(),
    dependencies: [doctest_main_dep, link_dep, sim_runtime_dep], override_options: seldom_run), suite: 'unit')
