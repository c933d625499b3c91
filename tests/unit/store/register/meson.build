register_test = executable('register_test', run_command(together, 'register_test',
  'acceptor_test.cpp', 'companions_test.cpp', 'dead_rows_test.cpp', 'large_write_test.cpp', 'outcome_test.cpp', 'proposals_test.cpp', check: true).stdout().split(),
  include_directories: root_inc, link_with: register_world_lib,
  dependencies: [register_dep, ring_dep, meta_dep, sim_runtime_dep, doctest_main_dep], override_options: seldom_run)
test('register', register_test, suite: 'unit')
if get_option('b_sanitize') == 'none'
  # The scenarios again, with the bugs that they show.
  test('register_seeded', executable('register_seeded_test', run_command(together, 'register_seeded_test', 'companions_test.cpp', 'outcome_test.cpp', check: true).stdout().split(), cpp_args: '-DCOVEY_SEEDED_BUGS',
         include_directories: root_inc, link_with: register_world_lib, build_by_default: false,
         dependencies: [register_seeded_dep, register_dep, ring_dep, meta_dep, sim_runtime_dep, doctest_main_dep], override_options: seldom_run),
       suite: ['unit', 'long'])
endif
