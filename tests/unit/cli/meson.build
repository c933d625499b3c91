test('cli', executable('unit_cli', run_command(together, 'unit_cli',
  'change_progress_test.cpp', 'cloud_config_test.cpp', 'folder_test.cpp', 'import_text_test.cpp', 'join_plan_test.cpp', 'link_text_test.cpp', check: true).stdout().split(),
  dependencies: [doctest_main_dep, base_dep, cli_dep], override_options: seldom_run), suite: 'unit')
