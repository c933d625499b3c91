# Sources with seeded bugs (base/core/seeded_bug.h): a library of their own, so that simulations can take them with the bugs.
meta_seedable = [
  'journal.cpp', 'journal_files.cpp', 'journal_format.cpp', 'lmdb_target.cpp', 'unfolded_rows.cpp']
meta_seedable_lib = static_library('meta_seedable', run_command(together, 'meta_seedable', meta_seedable, check: true).stdout().split(),
  include_directories: root_inc, dependencies: [base_dep, lmdb_dep, isal_dep, thread_dep], override_options: on_requests)
meta_lib = static_library('meta', run_command(together, 'meta',
  'durability.cpp', 'folded_reads.cpp', 'journal_archive.cpp', 'journal_recovery.cpp', 'journal_upkeep.cpp', 'kv_store.cpp', 'lmdb_check.cpp', 'lmdb_cursor.cpp', 'lmdb_file.cpp',
  'lmdb_fold.cpp', 'lmdb_paths.cpp', 'lmdb_space.cpp', 'memory_target.cpp', 'merge_iterator.cpp', 'open_kv.cpp', 'restore.cpp', 'room_watch.cpp', 'snapshot_file.cpp',
  'snapshot_format.cpp', 'snapshots.cpp', 'verifier.cpp', 'write_batch.cpp', check: true).stdout().split(),
  include_directories: root_inc, dependencies: [base_dep, lmdb_dep, isal_dep, thread_dep], override_options: on_requests)
meta_dep = declare_dependency(link_with: [meta_lib, meta_seedable_lib], include_directories: root_inc,
  dependencies: [base_dep, lmdb_dep, isal_dep, thread_dep])

# As register_seeded_lib (store/register/meson.build).
meta_seeded_lib = static_library('meta_seeded', run_command(together, 'meta_seeded', meta_seedable, check: true).stdout().split(),
  cpp_args: '-DCOVEY_SEEDED_BUGS', build_by_default: false,
  include_directories: root_inc, dependencies: [base_dep, lmdb_dep, isal_dep, thread_dep])
meta_seeded_dep = declare_dependency(link_whole: meta_seeded_lib)
