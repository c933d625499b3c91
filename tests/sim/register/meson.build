register_world_lib = static_library('register_world', unit_source['register_world'], cpp_args: no_exceptions,
  link_with: sim_runtime_lib, dependencies: up_to['cluster'])
in_world = {'link_with': register_world_lib, 'dependencies': up_to['cluster']}
register_sim = executable('register_sim', 'main.cpp', cpp_args: no_exceptions, kwargs: in_world)
register_sim_seeded = executable('register_sim_seeded', 'main.cpp', cpp_args: '-DCOVEY_SEEDED_BUGS', build_by_default: false,
  link_whole: [seeded['rows'], seeded['cluster']], kwargs: in_world)
test('register_sim', register_sim, args: ['--seeds', '200', '--seed', '1'], suite: 'sim', timeout: 600)
test('register_bound', register_sim, args: ['--bound', '--seeds', '200', '--seed', '1'], suite: 'sim', timeout: 600)
test('register_sites', register_sim, args: ['--sites', '--seeds', '200', '--seed', '1'], suite: 'sim', timeout: 600)
test('register_leases', register_sim, args: ['--leases', '--seeds', '200', '--seed', '1'], suite: 'sim', timeout: 600)
test('register_rollback', register_sim, args: ['--rollback', '--seeds', '100', '--seed', '1'], suite: 'sim', timeout: 600)
if get_option('b_sanitize') == 'none'
  test('register_bug_witness-believes-all', register_sim_seeded,
       args: ['--rollback', '--bug', 'witness-believes-all', '--seeds', '1500'], suite: ['sim', 'long'], timeout: 600)
  test('register_bug_proposal-unbound', register_sim_seeded,
       args: ['--bound', '--bug', 'register-proposal-unbound', '--seeds', '1500'], suite: ['sim', 'long'], timeout: 600)
  # Each seeded bug must be caught; most need a handful of seeds.
  # One that is rare begins shortly before a seed that catches it.
  first_seeds = {'relay-of-head': '2501', 'answer-before-stored': '21001'}
  foreach bug : ['guard-unchecked', 'guarded-holder-first', 'answer-before-stored', 'answer-without-partner']
    test('register_bug_' + bug, register_sim_seeded, args: ['--sites', '--bug', 'register-' + bug, '--seed', first_seeds.get(bug, '1'), '--seeds', '10000'],
         suite: ['sim', 'long'], timeout: 600)
  endforeach
  foreach bug : ['accept-unfenced', 'ack-before-sync', 'boot-reused', 'joint-quorum-of-new', 'learn-first-reply',
                 'listing-unsettled', 'proposal-twice', 'relay-of-head', 'relay-skipped', 'settle-flagged', 'unknown-is-conflict']
    test('register_bug_' + bug, register_sim_seeded, args: ['--bug', 'register-' + bug, '--seed', first_seeds.get(bug, '1'), '--seeds', '1500'],
         suite: ['sim', 'long'], timeout: 600)
  endforeach
endif
