test('notify', executable('unit_notify', run_command(together, 'unit_notify',
  'target_options_test.cpp', 'threaded_sink_test.cpp', 'webhook_test.cpp', check: true).stdout().split(),
  dependencies: [doctest_main_dep, notify_dep], override_options: seldom_run), suite: 'unit')
