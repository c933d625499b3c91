subdir('core')
subdir('s3')
subdir('targets')

events_deps = [cli_dep, events_api_dep, event_targets_dep]
events_lib = static_library('events', run_command(together, 'events',
  'admin/event_health.cpp', 'admin/events_api.cpp', 'admin/targets_api.cpp', 'cli/event_commands.cpp', 'cli/event_grammar.cpp',
  'cli/target_commands.cpp', 'cli/watch_command.cpp',
  check: true).stdout().split(), dependencies: events_deps, override_options: seldom_run)
events_dep = declare_dependency(link_with: events_lib, dependencies: events_deps)
