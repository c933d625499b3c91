test('cli', executable('unit_cli', run_command(together, 'unit_cli',
  'change_progress_test.cpp', 'cloud_config_test.cpp',
  check: true).stdout().split(), dependencies: [doctest_main_dep, cli_dep], override_options: seldom_run), suite: 'unit')
