test('import', executable('unit_import', run_command(together, 'unit_import',
  'check_test.cpp', 'far_test.cpp', 'folder_test.cpp', 'import_health_test.cpp', 'import_text_test.cpp', 'minio_cipher_test.cpp',
  'minio_plan_test.cpp', 'minio_policy_test.cpp', 'names_test.cpp',
  check: true).stdout().split(), dependencies: [doctest_main_dep, importing_dep, sim_runtime_dep], override_options: seldom_run), suite: 'unit')
