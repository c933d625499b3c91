register_world_lib = static_library('register_world', unit_source['register_world'], cpp_args: no_exceptions,
  link_with: sim_runtime_lib, dependencies: up_to['cluster'])
in_world = {'link_with': register_world_lib, 'dependencies': up_to['cluster']}
register_sim = executable('register_sim', 'main.cpp', cpp_args: no_exceptions, kwargs: in_world)
test('register_sim', register_sim, args: ['--seeds', '200', '--seed', '1'], suite: 'sim', timeout: 600)
test('register_bound', register_sim, args: ['--bound', '--seeds', '200', '--seed', '1'], suite: 'sim', timeout: 600)
test('register_sites', register_sim, args: ['--sites', '--seeds', '200', '--seed', '1'], suite: 'sim', timeout: 600)
test('register_leases', register_sim, args: ['--leases', '--seeds', '200', '--seed', '1'], suite: 'sim', timeout: 600)
# A node missed the one epoch in which it was not a replica.
test('register_leases_450553696982', register_sim, args: ['--leases', '--seeds', '1', '--seed', '450553696982'], suite: 'sim')
test('register_rollback', register_sim, args: ['--rollback', '--seeds', '100', '--seed', '1'], suite: 'sim', timeout: 600)
