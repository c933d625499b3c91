test('report', executable('unit_report', 'json_test.cpp', dependencies: [doctest_main_dep, report_dep], override_options: seldom_run), suite: 'unit')
