sync_deps = [base_dep, ring_dep, proto_dep, meta_dep, quorum_dep, register_dep, merged_dep, table_dep]
# Sources with seeded bugs (base/core/seeded_bug.h): a library of their own, so that simulations can take them with the bugs.
sync_seedable = [
  'settle.cpp', 'tombstones.cpp']
sync_seedable_lib = static_library('sync_seedable', run_command(together, 'sync_seedable', sync_seedable, check: true).stdout().split(),
  include_directories: root_inc, dependencies: sync_deps + [xxhash_dep])
sync_lib = static_library('sync', run_command(together, 'sync',
  'bucket_usage.cpp', 'merkle.cpp', 'own_rows.cpp', 'partition_roots.cpp', 'partition_walk.cpp', 'purge.cpp', 'resync.cpp', 'row_catch_up.cpp',
  'row_sync.cpp', 'sync_messages.cpp', 'sync_peers.cpp', 'sync_server.cpp', check: true).stdout().split(),
  include_directories: root_inc, dependencies: sync_deps + [xxhash_dep])
# As register_seeded_lib (store/register/meson.build).
sync_seeded_lib = static_library('sync_seeded', run_command(together, 'sync_seeded', sync_seedable, check: true).stdout().split(),
  cpp_args: '-DCOVEY_SEEDED_BUGS',
  build_by_default: false, include_directories: root_inc, dependencies: sync_deps + [xxhash_dep])
sync_seeded_dep = declare_dependency(link_whole: sync_seeded_lib)
sync_dep = declare_dependency(link_with: [sync_lib, sync_seedable_lib], include_directories: root_inc, dependencies: sync_deps)
block_repair_deps = [base_dep, ring_dep, proto_dep, meta_dep, quorum_dep, register_dep, block_dep, objects_dep]
# Sources with seeded bugs (base/core/seeded_bug.h): a library of their own, so that simulations can take them with the bugs.
block_repair_seedable = [
  'hand_over.cpp']
block_repair_seedable_lib = static_library('block_repair_seedable', run_command(together, 'block_repair_seedable', block_repair_seedable, check: true).stdout().split(),
  include_directories: root_inc, dependencies: block_repair_deps)
block_repair_lib = static_library('block_repair', run_command(together, 'block_repair',
  'block_checks.cpp', 'block_repair.cpp', 'named_blocks.cpp', 'named_versions.cpp', 'losses.cpp', 'orphans.cpp', 'scrub.cpp', 'waiting_repairs.cpp', check: true).stdout().split(),
  include_directories: root_inc, dependencies: block_repair_deps)
block_repair_dep = declare_dependency(link_with: [block_repair_lib, block_repair_seedable_lib], include_directories: root_inc,
  dependencies: block_repair_deps)
block_repair_seeded_lib = static_library('block_repair_seeded', run_command(together, 'block_repair_seeded', block_repair_seedable, check: true).stdout().split(),
  cpp_args: '-DCOVEY_SEEDED_BUGS',
  build_by_default: false, include_directories: root_inc, dependencies: block_repair_deps)
block_repair_seeded_dep = declare_dependency(link_whole: block_repair_seeded_lib)
