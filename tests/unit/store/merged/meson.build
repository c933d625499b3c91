merged_test = executable('unit_merged', run_command(together, 'unit_merged', 'row_test.cpp', 'service_test.cpp', check: true).stdout().split(),
  include_directories: root_inc,
  dependencies: [merged_dep, sync_dep, register_dep, meta_dep, sim_runtime_dep, doctest_main_dep], override_options: seldom_run)
test('merged', merged_test, suite: 'unit')
