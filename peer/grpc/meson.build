peer_grpc_lib = static_library('peer_grpc', run_command(together, 'peer_grpc',
  'grpc_peers.cpp', 'link.cpp', 'client.cpp', 'server.cpp', 'grpc_common.cpp', 'library.cpp', 'poller.cpp', 'stream.cpp',
  'transport.cpp', check: true).stdout().split(),
  include_directories: root_inc, dependencies: [base_dep, proto_dep, grpc_dep, identity_dep])
peer_grpc_dep = declare_dependency(link_with: peer_grpc_lib, include_directories: root_inc,
  dependencies: [base_dep, proto_dep, grpc_dep, identity_dep])
