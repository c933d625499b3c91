test('meta', executable('unit_meta', run_command(together, 'unit_meta',
  'crash_test.cpp', 'faults_test.cpp', 'lmdb_test.cpp', 'model_test.cpp', 'restore_test.cpp', 'verifier_test.cpp', check: true).stdout().split(),
  dependencies: [meta_dep, sim_runtime_dep, doctest_main_dep], override_options: seldom_run), suite: 'unit')
