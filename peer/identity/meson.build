identity_lib = static_library('identity', run_command(together, 'identity',
  'files.cpp', 'invitation.cpp', 'names.cpp', 'sealed_identity.cpp', 'secret_place.cpp', 'secrets.cpp', 'tls.cpp', check: true).stdout().split(),
  include_directories: root_inc, dependencies: [base_dep, base_os_dep, sodium_dep, crypto_dep], override_options: seldom_run)
identity_dep = declare_dependency(link_with: identity_lib, include_directories: root_inc,
  dependencies: [base_dep, base_os_dep, sodium_dep, crypto_dep])
