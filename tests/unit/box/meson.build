test('box', executable('unit_box', run_command(together, 'unit_box',
  'folders_test.cpp', 'join_plan_test.cpp', 'rebirth_test.cpp', 'service_test.cpp',
  check: true).stdout().split(), dependencies: [doctest_main_dep, box_dep, sim_runtime_dep], override_options: seldom_run), suite: 'unit')
