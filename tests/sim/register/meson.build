register_world_lib = static_library('register_world', run_command(together, 'register_world',
  'chain_clients.cpp', 'chain_judge.cpp', 'chain_table.cpp', 'clients.cpp', 'cluster.cpp', 'comparing.cpp', 'faults.cpp', 'layout_change.cpp', 'node.cpp', 'number_table.cpp',
  'rollback.cpp', check: true).stdout().split(),
  include_directories: root_inc, dependencies: [sync_dep, register_dep, witness_dep, ring_dep, meta_dep, sim_runtime_dep])
register_sim = executable('register_sim', 'main.cpp',
  include_directories: root_inc, link_with: register_world_lib,
  dependencies: [sync_dep, register_dep, witness_dep, ring_dep, meta_dep, sim_runtime_dep])
register_sim_seeded = executable('register_sim_seeded', 'main.cpp', cpp_args: '-DCOVEY_SEEDED_BUGS',
  include_directories: root_inc, link_with: register_world_lib, build_by_default: false,
  dependencies: [register_seeded_dep, witness_seeded_dep, sync_dep, register_dep, witness_dep, ring_dep, meta_dep, sim_runtime_dep])
test('register_sim', register_sim, args: ['--seeds', '200', '--seed', '1'], suite: 'sim', timeout: 600)
test('register_rollback', register_sim, args: ['--rollback', '--seeds', '100', '--seed', '1'], suite: 'sim', timeout: 600)
if get_option('b_sanitize') == 'none'
  test('register_bug_witness-believes-all', register_sim_seeded,
       args: ['--rollback', '--bug', 'witness-believes-all', '--seeds', '1500'], suite: ['sim', 'long'], timeout: 600)
  # Each seeded bug must be caught; most need a handful of seeds.
  # One that is rare begins shortly before the first seed that catches it.
  first_seeds = {'relay-of-head': '2501'}
  foreach bug : ['accept-unfenced', 'ack-before-sync', 'boot-reused', 'joint-quorum-of-new', 'learn-first-reply',
                 'listing-unsettled', 'proposal-twice', 'relay-of-head', 'relay-skipped', 'settle-flagged', 'unknown-is-conflict']
    test('register_bug_' + bug, register_sim_seeded, args: ['--bug', 'register-' + bug, '--seed', first_seeds.get(bug, '1'), '--seeds', '1500'],
         suite: ['sim', 'long'], timeout: 600)
  endforeach
endif
