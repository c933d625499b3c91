test('crypt', executable('unit_crypt', run_command(together, 'unit_crypt',
  'body_cipher_test.cpp', 'encryption_keys_test.cpp', 'external_keys_test.cpp', check: true).stdout().split(),
  dependencies: [doctest_main_dep, sim_runtime_dep, crypt_dep], override_options: seldom_run), suite: 'unit')
