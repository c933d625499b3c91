quorum_test = executable('unit_quorum', 'quorum_test.cpp',
  include_directories: root_inc, dependencies: [quorum_dep, sim_runtime_dep, doctest_main_dep], override_options: seldom_run)
test('quorum', quorum_test, suite: 'unit')
