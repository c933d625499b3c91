test('remote', executable('unit_remote', run_command(together, 'unit_remote',
  's3_client_test.cpp', 's3_text_test.cpp', 'vault_token_test.cpp',
  check: true).stdout().split(), dependencies: [doctest_main_dep, remote_dep, kms_dep, carriers_dep, sim_runtime_dep], override_options: seldom_run), suite: 'unit')
