test('import', executable('unit_import', run_command(together, 'unit_import', 'check_test.cpp', 'far_test.cpp', 'names_test.cpp', check: true).stdout().split(),
    dependencies: [doctest_main_dep, import_dep, sim_runtime_dep], override_options: seldom_run), suite: 'unit')
