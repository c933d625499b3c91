test('objects', executable('unit_objects', run_command(together, 'unit_objects',
  'checksum_test.cpp', 'cors_test.cpp', 'encryption_test.cpp', 'expirer_test.cpp', 'lifecycle_test.cpp', 'listing_test.cpp', 'listing_work_test.cpp', 'lost_test.cpp', 'multipart_test.cpp',
  'objects_test.cpp', 'quota_test.cpp', 'reclaim_test.cpp', 'rewrap_test.cpp', 'versions_test.cpp', check: true).stdout().split(),
  dependencies: [doctest_main_dep, sim_runtime_dep, objects_dep], override_options: seldom_run), suite: 'unit')
