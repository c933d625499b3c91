test('swim', executable('unit_swim', run_command(together, 'unit_swim',
  'swim_test.cpp', 'call_test.cpp', 'seal_test.cpp', 'message_test.cpp', check: true).stdout().split(),
  dependencies: [doctest_main_dep, swim_dep], override_options: seldom_run), suite: 'unit')
