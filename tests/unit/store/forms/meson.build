test('forms', executable('unit_forms', run_command(together, 'unit_forms',
  'coder_test.cpp', 'plan_test.cpp', check: true).stdout().split(),
  dependencies: [doctest_main_dep, forms_dep, sim_runtime_dep], override_options: seldom_run), suite: 'unit')
