access_lib = static_library('access', run_command(together, 'access', 'authorize.cpp', 'replication.cpp', 'rights.cpp', check: true).stdout().split(), include_directories: root_inc, dependencies: [base_dep, auth_dep, objects_dep], override_options: on_requests)
access_dep = declare_dependency(link_with: access_lib, include_directories: root_inc, dependencies: [base_dep, auth_dep, objects_dep])
