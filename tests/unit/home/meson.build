test('home', executable('unit_home', 'home_plan_test.cpp', dependencies: [doctest_main_dep, home_dep], override_options: seldom_run), suite: 'unit')
