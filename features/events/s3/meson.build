events_api_deps = [base_dep, errors_dep, auth_dep, access_dep, xml_dep, ops_dep, objects_dep, events_core_dep, json_dep]
# Apart from the rest, because it runs once per event and features/events/targets needs nothing else.
event_format_lib = static_library('event_format', run_command(together, 'event_format',
  'event_names.cpp', 'format.cpp', check: true).stdout().split(), include_directories: root_inc, dependencies: events_api_deps)
events_api_lib = static_library('events_api', run_command(together, 'events_api',
  'configuration.cpp', 'stream_rules.cpp', 'listen.cpp', 'rules_document.cpp', 'service.cpp', 'sqs.cpp', 'sqs_messages.cpp', 'sqs_wire.cpp', 'target_arn.cpp',
  check: true).stdout().split(), include_directories: root_inc, link_with: event_format_lib, dependencies: events_api_deps, override_options: seldom_run)
events_api_dep = declare_dependency(link_with: [events_api_lib, event_format_lib], include_directories: root_inc, dependencies: events_api_deps)
