test('erasure', executable('unit_erasure', run_command(together, 'unit_erasure',
  'coder_test.cpp', 'plan_test.cpp', check: true).stdout().split(),
  dependencies: [doctest_main_dep, erasure_dep, sim_runtime_dep], override_options: seldom_run), suite: 'unit')
