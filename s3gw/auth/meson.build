auth_deps = [base_dep, errors_dep, http_dep, objects_dep, crypto_dep, isal_dep, sodium_dep, json_dep]
auth_lib = static_library('auth', run_command(together, 'auth',
  'authenticate.cpp', 'checksum_headers.cpp', 'chunked.cpp', 'encode.cpp', 'md5.cpp', 'md5_queue.cpp', 'post_policy.cpp',
  'query_headers.cpp', 'signed_body.cpp', 'signer.cpp', 'sigv2.cpp', 'sigv4.cpp', check: true).stdout().split(), include_directories: root_inc, dependencies: auth_deps, override_options: on_requests)
auth_dep = declare_dependency(link_with: auth_lib, include_directories: root_inc, dependencies: auth_deps)
