user_sync_deps = [links_api_dep, remote_dep]
user_sync_lib = static_library('user_sync', run_command(together, 'user_sync',
  'buckets.cpp', 'plan.cpp', 'receiver.cpp', 'rows.cpp', 'sender.cpp',
  check: true).stdout().split(), dependencies: user_sync_deps, override_options: seldom_run)
user_sync_dep = declare_dependency(link_with: user_sync_lib, dependencies: user_sync_deps)
