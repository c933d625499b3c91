sim_runtime_test = executable('sim_runtime_test', run_command(together, 'sim_runtime_test', 'loop_test.cpp', 'memory_test.cpp', 'disk_test.cpp', check: true).stdout().split(),
  include_directories: root_inc, dependencies: [sim_runtime_dep, doctest_main_dep], override_options: seldom_run)
test('sim_runtime', sim_runtime_test, suite: 'unit')
