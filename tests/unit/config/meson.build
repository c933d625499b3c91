test('config', executable('unit_config', run_command(together, 'unit_config', 'config_test.cpp', 'console_address_test.cpp', 'own_addresses_test.cpp', check: true).stdout().split(),
  dependencies: [doctest_main_dep, base_dep, base_os_dep, config_dep], override_options: seldom_run), suite: 'unit')
