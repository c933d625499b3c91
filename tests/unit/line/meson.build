test('line', executable('unit_line', run_command(together, 'unit_line',
  's3_client_test.cpp', 's3_text_test.cpp', check: true).stdout().split(),
  dependencies: [doctest_main_dep, node_link_dep], override_options: seldom_run), suite: 'unit')
