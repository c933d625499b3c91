remote_deps = [base_os_dep, proto_dep, objects_dep, auth_dep, xml_dep, llhttp_dep, uv_dep, ssl_dep]
remote_lib = static_library('remote', run_command(together, 'remote',
  'host_lookup.cpp', 'plain_listing.cpp', 's3_address.cpp', 's3_answer.cpp', 's3_client.cpp', 's3_connections.cpp', 's3_signing.cpp',
  's3_uploads.cpp', 's3_wire.cpp', 'trust.cpp',
  check: true).stdout().split(), dependencies: remote_deps)
remote_dep = declare_dependency(link_with: remote_lib, dependencies: remote_deps)

# Small questions over cpp-httplib: for encryption keys, and for those of identity providers.
kms_deps = [base_os_dep, config_dep, crypt_dep, objects_dep, http_dep, iam_api_dep, httplib_dep]
kms_lib = static_library('kms', run_command(together, 'kms',
  'web_fetch.cpp', 'kms/external_keys.cpp', 'kms/kms_client.cpp', 'kms/vault_token.cpp',
  check: true).stdout().split(), dependencies: kms_deps, override_options: seldom_run)
kms_dep = declare_dependency(link_with: kms_lib, dependencies: kms_deps)
