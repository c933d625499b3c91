test('minio', executable('unit_minio', run_command(together, 'unit_minio', 'minio_cipher_test.cpp', 'minio_plan_test.cpp',
  'minio_policy_test.cpp', check: true).stdout().split(),
  dependencies: [doctest_main_dep, import_settings_dep], override_options: seldom_run), suite: 'unit')
