test('secrets', executable('unit_secrets', 'secret_doubt_test.cpp', dependencies: [doctest_main_dep, members_dep], override_options: seldom_run), suite: 'unit')
