test('feed', executable('unit_feed', run_command(together, 'unit_feed', 'outbox_test.cpp', 'tables_test.cpp', check: true).stdout().split(),
    dependencies: [doctest_main_dep, feed_dep, sim_runtime_dep], override_options: seldom_run), suite: 'unit')
