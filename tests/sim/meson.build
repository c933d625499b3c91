# sim_meta is an object of its own, so that programs without store/meta can link the library.
sim_runtime_lib = static_library('sim_runtime', unit_source['sim_runtime'], unit_source['sim_meta'], cpp_args: no_exceptions, dependencies: up_to['base'])
subdir('gossip')
subdir('register')
subdir('cluster')
