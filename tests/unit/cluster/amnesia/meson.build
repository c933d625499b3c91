test('amnesia', executable('unit_amnesia', run_command(together, 'unit_amnesia',
  'sessions_test.cpp', 'witness_test.cpp',
  check: true).stdout().split(), dependencies: [doctest_main_dep, witness_dep, identity_dep, sim_runtime_dep], override_options: seldom_run), suite: 'unit')
