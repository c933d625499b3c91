test('os', executable('unit_os', run_command(together, 'unit_os',
  'disk_test.cpp', 'interfaces_test.cpp', 'loop_test.cpp', 'mounts_test.cpp', 'net_test.cpp', 'timer_heap_test.cpp', check: true).stdout().split(),
  dependencies: [doctest_main_dep, base_dep, base_os_dep], override_options: seldom_run), suite: 'unit')
