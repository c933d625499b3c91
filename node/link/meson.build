node_link_deps = [base_os_dep, proto_dep, link_dep, auth_dep, xml_dep, ops_dep, notify_dep, llhttp_dep, uv_dep, ssl_dep]
node_link_lib = static_library('node_link', run_command(together, 'node_link',
  'carriers.cpp', 'host_lookup.cpp', 'plain_carrier.cpp', 'plain_check.cpp', 'plain_listing.cpp', 'plain_locks.cpp', 'plain_refusals.cpp',
  'plain_source.cpp', 'plain_uploads.cpp', 's3_address.cpp', 's3_answer.cpp', 's3_client.cpp', 's3_connections.cpp', 's3_signing.cpp', 's3_uploads.cpp', 's3_wire.cpp', check: true).stdout().split(),
  include_directories: root_inc, dependencies: node_link_deps)
node_link_dep = declare_dependency(link_with: node_link_lib, include_directories: root_inc, dependencies: node_link_deps)
