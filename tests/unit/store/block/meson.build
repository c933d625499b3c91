test('block', executable('unit_block', run_command(together, 'unit_block',
  'arrivals_test.cpp', 'cluster_test.cpp', 'crash_test.cpp', 'missing_files_test.cpp', 'pairs_test.cpp', 'segment_store_test.cpp', 'tiers_test.cpp', check: true).stdout().split(),
  dependencies: [doctest_main_dep, block_dep, sim_runtime_dep], override_options: seldom_run), suite: 'unit')
