block_deps = [base_dep, ring_dep, proto_dep, meta_dep, quorum_dep]
# Sources with seeded bugs (base/core/seeded_bug.h): a library of their own, so that simulations can take them with the bugs.
block_seedable = [
  'active_segment.cpp', 'block_index.cpp', 'block_writes.cpp', 'segment_reader.cpp', 'segment_recovery.cpp', 'segment_writer.cpp']
block_seedable_lib = static_library('block_seedable', run_command(together, 'block_seedable', block_seedable, check: true).stdout().split(),
  include_directories: root_inc, dependencies: block_deps, override_options: on_requests)
block_lib = static_library('block', run_command(together, 'block',
  'arrivals.cpp', 'ballast.cpp', 'block_debts.cpp', 'block_messages.cpp', 'block_reads.cpp', 'block_rows.cpp', 'block_service.cpp',
  'block_transfer.cpp', 'compaction.cpp', 'coverage.cpp', 'damaged_blocks.cpp', 'eviction.cpp', 'pair_restorer.cpp', 'pairs.cpp',
  'record_walk.cpp', 'repair_queue.cpp', 'segment_files.cpp', 'segment_format.cpp', 'segment_store.cpp', 'segment_watch.cpp', 'tiers.cpp',
  check: true).stdout().split(),
  include_directories: root_inc, dependencies: block_deps, override_options: on_requests)
block_dep = declare_dependency(link_with: [block_lib, block_seedable_lib], include_directories: root_inc, dependencies: block_deps)

# As register_seeded_lib (store/register/meson.build).
block_seeded_lib = static_library('block_seeded', run_command(together, 'block_seeded', block_seedable, check: true).stdout().split(),
  cpp_args: '-DCOVEY_SEEDED_BUGS', build_by_default: false, include_directories: root_inc, dependencies: block_deps)
block_seeded_dep = declare_dependency(link_whole: block_seeded_lib)
