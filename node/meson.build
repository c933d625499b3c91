# Everything between the disks and the S3 API; the simulation runs it too.
storage_deps = [objects_dep, erasure_dep, events_core_dep, link_dep, import_dep, sync_dep, block_repair_dep, cluster_dep, identity_dep]
storage_lib = static_library('storage', run_command(together, 'storage',
  'block_layer.cpp', 'object_layer.cpp', 'row_layer.cpp', 'storage.cpp', 'storage_mover.cpp',
  check: true).stdout().split(), dependencies: storage_deps)
storage_dep = declare_dependency(link_with: storage_lib, dependencies: storage_deps)

node_deps = [jemalloc_dep, storage_dep, iam_api_dep, kms_dep, console_dep, events_dep, replication_dep, importing_dep]
node_lib = static_library('node', run_command(together, 'node',
  'allocator.cpp', 'cluster_secrets.cpp', 'console_endpoint.cpp', 'ending.cpp', 'local_metadata.cpp', 'memory_guard.cpp',
  'node_metrics.cpp', 'node_views.cpp', 'read_only_mode.cpp', 's3_endpoint.cpp', 'serve.cpp', 'server.cpp',
  check: true).stdout().split(), dependencies: node_deps)
node_dep = declare_dependency(link_with: node_lib, dependencies: node_deps)

# Of a template that several libraries use, the linker keeps the first copy that it sees. These libraries come first and whole, so
# that requests never run a copy from a library with `seldom_run`.
optimised_libs = [
  ops_lib, http_lib, auth_lib, access_lib, xml_lib, objects_lib, objects_seedable_lib, register_lib, register_seedable_lib, merged_lib,
  meta_lib, meta_seedable_lib, block_lib, block_seedable_lib, crypt_lib, policy_lib, base_lib, base_os_lib, proto_lib, quorum_lib,
  ring_lib, swim_lib, peer_grpc_lib, logs_lib, sync_lib, sync_seedable_lib, block_repair_lib, cluster_lib, table_lib, witness_lib,
  members_lib]
executable('covey', 'main.cpp', link_whole: optimised_libs, dependencies: node_dep, install: true)
