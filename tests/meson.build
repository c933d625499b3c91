# Timeouts only end tests that hang, even on a slow machine or in an unoptimised build.
add_test_setup('short', timeout_multiplier: 20, exclude_suites: ['extended', 'long'], is_default: true)
add_test_setup('all', timeout_multiplier: 20)

subdir('sim')
subdir('fake')
subdir('unit')
subdir('scenarios')
subdir('bench')
subdir('crash')
subdir('bugs')
