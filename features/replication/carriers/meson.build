carriers_deps = [link_dep, ops_dep, remote_dep]
carriers_lib = static_library('carriers', run_command(together, 'carriers',
  'carriers.cpp', 'plain_carrier.cpp', 'plain_check.cpp', 'plain_locks.cpp', 'plain_refusals.cpp', 'plain_source.cpp', 'plain_uploads.cpp',
  check: true).stdout().split(), dependencies: carriers_deps)
carriers_dep = declare_dependency(link_with: carriers_lib, dependencies: carriers_deps)
