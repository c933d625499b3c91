old_store_deps = [import_dep, ops_dep, user_sync_dep, json_dep, zlib_dep, argon2_dep, crypto_dep]
old_store_lib = static_library('old_store', run_command(together, '--at-most=19', 'old_store',
  'bucket_settings.cpp', 'bucket_settings_lifecycle.cpp', 'bucket_settings_policy.cpp', 'listed_page.cpp', 'minio_cipher.cpp',
  'minio_expiries.cpp', 'minio_export.cpp', 'minio_plan.cpp', 'minio_policy.cpp', 'minio_users.cpp', 'minio_zip.cpp', 'old_changes.cpp',
  'old_counts.cpp', 'old_errors.cpp', 'old_headers.cpp', 'old_listing.cpp', 'old_reads.cpp', 'old_stores.cpp', 'survey.cpp',
  check: true).stdout().split(), dependencies: old_store_deps, override_options: seldom_run)
old_store_dep = declare_dependency(link_with: old_store_lib, dependencies: old_store_deps)
