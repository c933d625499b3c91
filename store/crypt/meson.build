crypt_lib = static_library('crypt', run_command(together, 'crypt',
  'body_cipher.cpp', 'cluster_sealer.cpp', 'encryption_keys.cpp', 'key_table.cpp', 'opened_keys.cpp',
  'sealed_text.cpp', 'wide_gcm.cpp', check: true).stdout().split(),
  include_directories: root_inc, dependencies: [base_dep, proto_dep, table_dep, sodium_dep, crypto_dep, ipsec_dep], override_options: on_requests)
crypt_dep = declare_dependency(link_with: crypt_lib, include_directories: root_inc, dependencies: [base_dep, proto_dep, table_dep, sodium_dep, crypto_dep])
