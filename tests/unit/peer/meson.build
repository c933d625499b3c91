test('grpc', executable('unit_grpc', run_command(together, 'unit_grpc',
  'grpc_test.cpp', 'identity_test.cpp', 'invitation_test.cpp', 'names_test.cpp', 'renewal_test.cpp', check: true).stdout().split(),
  dependencies: [doctest_main_dep, base_dep, peer_grpc_dep], override_options: seldom_run), suite: 'unit', timeout: 300)
