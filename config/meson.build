config_lib = static_library('config', run_command(together, 'config',
  'console_address.cpp', 'edit.cpp', 'live_config.cpp', 'meant.cpp', 'own_addresses.cpp', 'parse.cpp', 'settings.cpp', 'template.cpp', 'units.cpp', 'waiting.cpp', check: true).stdout().split(),
  include_directories: root_inc, dependencies: [base_dep, base_os_dep, http_dep, report_dep, identity_dep, toml_dep.partial_dependency(includes: true)], override_options: seldom_run)
config_dep = declare_dependency(link_with: config_lib, include_directories: root_inc, dependencies: [base_dep, report_dep, identity_dep])
