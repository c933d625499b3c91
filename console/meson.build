console_files = custom_target('console_files', output: 'embedded.cpp', depfile: 'embedded.d',
  command: [find_program('embed'), '@OUTPUT@', '@DEPFILE@'])
console_deps = [admin_dep, ops_dep, isal_dep, sodium_dep, crypto_dep]
console_lib = static_library('console', console_files, run_command(together, 'console',
  'console.cpp', 'console_api.cpp', 'pages.cpp', 'seal.cpp', 'zip_downloads.cpp', 'zip_format.cpp', check: true).stdout().split(),
  include_directories: root_inc, dependencies: console_deps, override_options: seldom_run)
console_dep = declare_dependency(link_with: console_lib, include_directories: root_inc, dependencies: console_deps)
