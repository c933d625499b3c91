test('table', executable('unit_table', 'control_store_test.cpp',
  include_directories: root_inc, dependencies: [table_dep, sync_dep, meta_dep, sim_runtime_dep, doctest_main_dep], override_options: seldom_run), suite: 'unit')
