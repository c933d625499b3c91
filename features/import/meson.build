subdir('core')
subdir('source')

importing_deps = [replication_dep, old_store_dep]
importing_lib = static_library('importing', run_command(together, 'importing',
  'admin/folder_api.cpp', 'admin/import_api.cpp', 'admin/import_health.cpp', 'admin/import_start.cpp', 'cli/content_types.cpp',
  'cli/folder_command.cpp', 'cli/folder_sender.cpp', 'cli/folder_walk.cpp', 'cli/import_end.cpp', 'cli/import_follower.cpp',
  'cli/import_grammar.cpp', 'cli/import_setup.cpp', 'cli/import_status.cpp', 'cli/import_switch.cpp', 'cli/import_text.cpp',
  'cli/interruption.cpp',
  check: true).stdout().split(), dependencies: importing_deps, override_options: seldom_run)
importing_dep = declare_dependency(link_with: importing_lib, dependencies: importing_deps)
