test('cluster', executable('unit_cluster', run_command(together, 'unit_cluster',
  'change_test.cpp', 'cluster_test.cpp', 'layout_register_test.cpp', 'levels_test.cpp',
  'node_name_test.cpp', 'own_address_test.cpp', 'recover_test.cpp', check: true).stdout().split(), dependencies: [doctest_main_dep, cluster_dep, sim_runtime_dep]), suite: 'unit')
