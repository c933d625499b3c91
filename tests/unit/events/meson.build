test('events', executable('unit_events', 'format_test.cpp',
  dependencies: [doctest_main_dep, events_api_dep], override_options: seldom_run), suite: 'unit')
