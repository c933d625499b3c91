subdir('core')
subdir('s3')
subdir('carriers')
subdir('users')

replication_deps = [events_dep, carriers_dep, user_sync_dep]
replication_lib = static_library('replication', run_command(together, 'replication',
  'admin/link_accept.cpp', 'admin/link_change.cpp', 'admin/link_health.cpp', 'admin/link_status.cpp', 'admin/link_wish.cpp',
  'admin/links_api.cpp', 'cli/comparison.cpp', 'cli/link_check.cpp', 'cli/link_commands.cpp', 'cli/link_grammar.cpp', 'cli/link_setup.cpp',
  'cli/link_status.cpp', 'cli/link_text.cpp', 'cli/way_options.cpp',
  check: true).stdout().split(), dependencies: replication_deps, override_options: seldom_run)
replication_dep = declare_dependency(link_with: replication_lib, dependencies: replication_deps)
