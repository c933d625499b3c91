test('events', executable('unit_events', run_command(together, 'unit_events',
  'event_health_test.cpp', 'format_test.cpp', 'holder_test.cpp', 'idle_test.cpp', 'outbox_test.cpp', 'tables_test.cpp',
  'target_options_test.cpp', 'threaded_sink_test.cpp', 'webhook_test.cpp',
  check: true).stdout().split(), link_with: register_world_lib,
  dependencies: [doctest_main_dep, events_dep, sim_runtime_dep], override_options: seldom_run), suite: 'unit')
if get_option('b_sanitize') == 'none'
  # The scenarios again, with the bugs that they show.
  test('events_seeded', executable('unit_events_seeded', 'holder_test.cpp', cpp_args: '-DCOVEY_SEEDED_BUGS', link_with: register_world_lib, build_by_default: false,
         dependencies: [register_seeded_dep, events_core_seeded_dep, doctest_main_dep, events_core_dep, sim_runtime_dep], override_options: seldom_run), suite: ['unit', 'long'])
endif
