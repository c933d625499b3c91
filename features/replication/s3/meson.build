links_api_deps = [base_dep, errors_dep, auth_dep, access_dep, xml_dep, ops_dep, events_api_dep, link_dep]
links_api_lib = static_library('links_api', run_command(together, 'links_api',
  'configuration.cpp', 'destination.cpp', 'read_rules.cpp', 'receive.cpp', 'service.cpp', 'show_rules.cpp',
  check: true).stdout().split(), include_directories: root_inc, dependencies: links_api_deps, override_options: seldom_run)
links_api_dep = declare_dependency(link_with: links_api_lib, include_directories: root_inc, dependencies: links_api_deps)
