test('ring', executable('unit_ring', run_command(together, 'unit_ring',
  'assign_test.cpp', 'bucket_copies_test.cpp', 'columns_test.cpp',
  'layout_test.cpp', 'recovery_test.cpp', 'room_test.cpp', check: true).stdout().split(),
  dependencies: [doctest_main_dep, ring_dep], override_options: seldom_run), suite: 'unit')
