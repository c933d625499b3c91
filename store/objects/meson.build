# Sources with seeded bugs (base/core/seeded_bug.h): a library of their own, so that simulations can take them with the bugs.
objects_seedable = [
  'copies/block_references.cpp', 'reclaim/reclaim.cpp', 'tables/tables.cpp', 'uploads/upload_completion.cpp', 'tables/version_changes.cpp',
  'tables/link_changes.cpp']
objects_seedable_lib = static_library('objects_seedable', run_command(together, 'objects_seedable', objects_seedable, check: true).stdout().split(),
  include_directories: root_inc,
  dependencies: [base_dep, ring_dep, proto_dep, meta_dep, register_dep, merged_dep, block_dep, table_dep, crypt_dep, policy_dep, iam_dep, sodium_dep, crypto_dep, xxhash_dep], override_options: on_requests)
# Small groups: these sources change most often, and their coroutines compile slowly.
objects_lib = static_library('objects', run_command(together, '--at-most=8', 'objects',
  'bodies/body_reader.cpp', 'bodies/body_writer.cpp', 'model/checksum.cpp', 'model/digest.cpp', 'bodies/manifest.cpp',
  'bodies/object_data.cpp', 'model/acl.cpp', 'buckets/bucket_register.cpp', 'buckets/bucket_rows.cpp', 'model/bucket_state.cpp',
  'buckets/buckets.cpp', 'model/cors.cpp', 'buckets/directory.cpp', 'copies/copy_sources.cpp', 'copies/object_copier.cpp',
  'model/encryption.cpp', 'encryption/object_encryption.cpp', 'object_rewrapper.cpp', 'rewrapper.cpp',
  'heads/heads.cpp', 'lifecycle/due_walk.cpp', 'lifecycle/expirer.cpp', 'model/lifecycle.cpp', 'model/lifecycle_stored.cpp',
  'listing/list_merged_versions.cpp', 'listing/list_objects.cpp', 'listing/list_uploads.cpp', 'listing/list_versions.cpp',
  'object_changes.cpp', 'object_reader.cpp', 'object_writer.cpp', 'quotas/admission.cpp', 'model/quota.cpp', 'quotas/quotas.cpp',
  'quotas/size_book.cpp', 'reclaim/reclaim_uploads.cpp', 'model/refusal.cpp', 'store.cpp', 'tables/change_rows.cpp', 'tables/keys.cpp', 'tables/named_data.cpp',
  'uploads/upload_rows.cpp', 'uploads.cpp', 'users/accounts.cpp', 'users/key_users.cpp', 'users/user_policies.cpp', 'tables/find_version.cpp',
  'model/lock.cpp', 'heads/locks.cpp', 'versions/version_name.cpp', 'versions/merge.cpp', 'versions/rule_matches.cpp', 'tables/version_write.cpp',
  'linked/foreign_version.cpp', 'linked/linked_versions.cpp', 'linked/transfers.cpp', 'tables/import_changes.cpp',
  'bodies/reader_source.cpp', 'imported/body_fetcher.cpp', 'imported/far_bodies.cpp', 'imported/imported_versions.cpp', check: true).stdout().split(),
  include_directories: root_inc,
  dependencies: [base_dep, ring_dep, proto_dep, meta_dep, register_dep, merged_dep, block_dep, table_dep, crypt_dep, policy_dep, iam_dep, sodium_dep, crypto_dep, xxhash_dep], override_options: on_requests)
objects_dep = declare_dependency(link_with: [objects_lib, objects_seedable_lib], include_directories: root_inc,
  dependencies: [base_dep, ring_dep, proto_dep, meta_dep, register_dep, merged_dep, block_dep, table_dep, crypt_dep, policy_dep, iam_dep, sodium_dep, crypto_dep, xxhash_dep])

# As register_seeded_lib (store/register/meson.build).
objects_seeded_lib = static_library('objects_seeded', run_command(together, 'objects_seeded', objects_seedable, check: true).stdout().split(),
  cpp_args: '-DCOVEY_SEEDED_BUGS', build_by_default: false, include_directories: root_inc,
  dependencies: [base_dep, ring_dep, proto_dep, meta_dep, register_dep, merged_dep, block_dep, table_dep, crypt_dep, policy_dep, iam_dep, sodium_dep, crypto_dep, xxhash_dep])
objects_seeded_dep = declare_dependency(link_whole: objects_seeded_lib)
