test('history', executable('history_test', 'history_test.cpp', include_directories: root_inc, link_with: cluster_world_lib,
  dependencies: [doctest_main_dep] + cluster_sim_deps, override_options: seldom_run), suite: 'unit')
