sim_runtime_lib = static_library('sim_runtime', unit_source['sim_runtime'], cpp_args: no_exceptions, dependencies: up_to['base'])
subdir('gossip')
subdir('register')
subdir('cluster')
