sync_test = executable('sync_test', run_command(together, 'sync_test',
  'merkle_test.cpp', 'row_sync_test.cpp', 'settle_test.cpp', 'tombstone_test.cpp', 'resync_test.cpp', 'usage_test.cpp', check: true).stdout().split(),
  include_directories: root_inc, dependencies: [sync_dep, ring_dep, meta_dep, sim_runtime_dep, doctest_main_dep], override_options: seldom_run)
test('sync', sync_test, suite: 'unit', timeout: 120)
test('block_repair', executable('unit_block_repair', run_command(together, 'unit_block_repair',
    'block_repair_test.cpp', 'losses_test.cpp', 'orphans_test.cpp', 'pace_test.cpp', 'scrub_test.cpp', check: true).stdout().split(),
    dependencies: [doctest_main_dep, block_repair_dep, sim_runtime_dep], override_options: seldom_run), suite: 'unit')
