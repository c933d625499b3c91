doctor_lib = static_library('doctor', run_command(together, 'doctor',
  'box.cpp', 'clients.cpp', 'compare.cpp', 'disks.cpp', 'examiner.cpp', 'reach.cpp', 's3_session.cpp', check: true).stdout().split(),
  include_directories: root_inc,
  dependencies: [base_dep, base_os_dep, proto_dep, config_dep, identity_dep, admin_dep, auth_dep, crypto_dep, json_dep, httplib_dep], override_options: seldom_run)
doctor_dep = declare_dependency(link_with: doctor_lib, include_directories: root_inc,
  dependencies: [base_dep, base_os_dep, proto_dep, config_dep, identity_dep, admin_dep, json_dep])
