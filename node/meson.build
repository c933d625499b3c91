subdir('identity')
subdir('config')
subdir('service')
subdir('cluster')
subdir('grpc')
subdir('logs')
subdir('notify')
subdir('link')
subdir('admin')
subdir('console')
subdir('doctor')
subdir('cli')

# Everything between the disks and the S3 API; the simulation runs it too.
storage_lib = static_library('storage', run_command(together, 'storage',
  'accounts.cpp', 'block_layer.cpp', 'object_layer.cpp', 'row_layer.cpp', 'storage.cpp', 'storage_mover.cpp', check: true).stdout().split(), include_directories: root_inc,
  dependencies: [objects_dep, forms_dep, feed_dep, link_dep, import_dep, sync_dep, block_repair_dep, cluster_dep, identity_dep])
storage_dep = declare_dependency(link_with: storage_lib, include_directories: root_inc,
  dependencies: [objects_dep, forms_dep, feed_dep, link_dep, import_dep, sync_dep, block_repair_dep, cluster_dep, identity_dep])

subdir('witness')

# What asks servers elsewhere: for encryption keys, and for those of identity providers.
kms_lib = static_library('kms', run_command(together, 'kms', 'kms_client.cpp', 'vault_token.cpp', 'web_fetch.cpp', check: true).stdout().split(), include_directories: root_inc,
  dependencies: [base_os_dep, config_dep, crypt_dep, objects_dep, http_dep, iam_api_dep, httplib_dep, json_dep], override_options: seldom_run)
kms_dep = declare_dependency(link_with: kms_lib, include_directories: root_inc,
  dependencies: [base_os_dep, config_dep, crypt_dep, objects_dep, http_dep, iam_api_dep, httplib_dep, json_dep])

# Users and settings over a link. Apart from the rest of link/, since it needs the gateway.
home_deps = [objects_dep, link_dep, links_api_dep, node_link_dep]
home_lib = static_library('home', run_command(together, 'home',
  'link/home_buckets.cpp', 'link/home_plan.cpp', 'link/home_receiver.cpp', 'link/home_rows.cpp', 'link/home_sender.cpp', check: true).stdout().split(),
  include_directories: root_inc, dependencies: home_deps, override_options: seldom_run)
home_dep = declare_dependency(link_with: home_lib, include_directories: root_inc, dependencies: home_deps)

# What an import reads of users and of the settings of buckets. It needs the gateway too.
import_settings_deps = [storage_dep, ops_dep, home_dep, json_dep, zlib_dep, argon2_dep, crypto_dep]
import_settings_lib = static_library('import_settings', run_command(together, 'import_settings',
  'import/bucket_settings.cpp', 'import/bucket_settings_lifecycle.cpp', 'import/bucket_settings_policy.cpp', 'import/minio_cipher.cpp',
  'import/minio_expiries.cpp', 'import/minio_export.cpp', 'import/minio_plan.cpp',
  'import/minio_policy.cpp', 'import/minio_users.cpp', 'import/minio_zip.cpp', check: true).stdout().split(),
  include_directories: root_inc, dependencies: import_settings_deps, override_options: seldom_run)
import_settings_dep = declare_dependency(link_with: import_settings_lib, include_directories: root_inc, dependencies: import_settings_deps)

# The old store of an import, and the survey of it.
old_store_deps = [import_settings_dep, node_link_dep]
old_store_lib = static_library('old_store', run_command(together, 'old_store',
  'import/listed_page.cpp', 'import/old_changes.cpp', 'import/old_counts.cpp', 'import/old_errors.cpp', 'import/old_headers.cpp',
  'import/old_listing.cpp', 'import/old_reads.cpp', 'import/old_stores.cpp', 'import/survey.cpp', check: true).stdout().split(),
  include_directories: root_inc, dependencies: old_store_deps, override_options: seldom_run)
old_store_dep = declare_dependency(link_with: old_store_lib, include_directories: root_inc, dependencies: old_store_deps)

node_lib = static_library('node', run_command(together, 'node',
  'allocator.cpp', 'cluster_secrets.cpp', 'console_endpoint.cpp', 'damaged_start.cpp', 'disk_watch.cpp', 'ending.cpp', 'external_keys.cpp', 'folder_keys.cpp',
  'gossip_thread.cpp', 'invitations.cpp', 'join_box.cpp', 'known_nodes.cpp', 'known_peers.cpp', 'layout_admin.cpp', 'live_config.cpp',
  'check_note.cpp', 'local_metadata.cpp', 'member_file.cpp', 'memory_guard.cpp', 'metadata_place.cpp', 'node_folders.cpp', 'node_metrics.cpp',
  'node_views.cpp', 'offline.cpp', 'own_meta.cpp', 'own_problems.cpp', 'read_only_mode.cpp', 'rebuild.cpp', 'rebuild_command.cpp',
  's3_endpoint.cpp', 'secret_inquiry.cpp', 'secret_rotation.cpp', 'serve.cpp', 'server.cpp', check: true).stdout().split(),
  include_directories: root_inc,
  dependencies: [jemalloc_dep, storage_dep, base_os_dep, swim_dep, cluster_dep, objects_dep, ops_dep, iam_api_dep, http_dep, httplib_dep, node_grpc_dep,
                 witness_dep, kms_dep, notify_dep, node_link_dep, logs_dep, admin_dep, console_dep, doctor_dep, service_dep, cli_dep, home_dep, old_store_dep])
# Of a template that several libraries use, the linker keeps the first copy that it sees. These libraries come first and whole, so
# that requests never run a copy from a library with `seldom_run`.
optimised_libs = [
  ops_lib, http_lib, auth_lib, access_lib, xml_lib, objects_lib, objects_seedable_lib, register_lib, register_seedable_lib, merged_lib,
  meta_lib, meta_seedable_lib, block_lib, block_seedable_lib, crypt_lib, policy_lib, base_lib, base_os_lib, proto_lib, quorum_lib,
  ring_lib, swim_lib, node_grpc_lib, logs_lib, sync_lib, sync_seedable_lib, block_repair_lib, cluster_lib, table_lib, witness_lib]
executable('covey', 'main.cpp', include_directories: root_inc, link_whole: optimised_libs, link_with: node_lib,
  dependencies: [jemalloc_dep, storage_dep, base_os_dep, swim_dep, cluster_dep, objects_dep, ops_dep, iam_api_dep, http_dep, httplib_dep, node_grpc_dep,
                 witness_dep, kms_dep, notify_dep, node_link_dep, logs_dep, admin_dep, console_dep, doctor_dep, service_dep, cli_dep, home_dep, old_store_dep],
  install: true)
