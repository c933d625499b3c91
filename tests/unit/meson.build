doctest_main_lib = static_library('doctest_main', 'doctest_main.cpp', override_options: unit_options['unit_base'])
unit_libs = [doctest_main_lib, sim_runtime_lib]

programs = {}
foreach name, uses : {
  'unit_base': ['gossip', []],
  'unit_rows': ['cluster', register_world_lib],
  'unit_objects': ['objects', []],
  'unit_store': ['repair', []],
  'unit_s3gw': ['settings', []],
  'unit_node': ['cli', cluster_world_lib],
  'unit_features': ['features', register_world_lib],
}
  programs += {name: executable(name, unit_source[name], dependencies: up_to[uses[0]], link_with: [unit_libs, uses[1]],
                                override_options: unit_options[name])}
endforeach

# Each folder is one test, in a process of its own.
folders = {}
foreach name, program : programs
  foreach source : sources_of[name]
    folders += {import('fs').parent(source): program}
  endforeach
endforeach
foreach folder, program : folders
  only = [f'--source-file=*@folder@/*', f'--source-file-exclude=*@folder@/*/*']
  name = folder.replace('tests/unit/', '')
  test(name, program, args: only, suite: name == 'cluster/layout' ? ['unit', 'extended'] : 'unit', timeout: 300)
endforeach
test('many_keys', programs['unit_rows'], args: ['--no-skip', '--test-case=accounts: 150000*'], suite: ['unit', 'extended'], timeout: 1200)
test('http_loops', programs['unit_s3gw'], args: '--source-file=*/http/*', env: ['HTTP_LOOPS=1'], suite: ['unit', 'extended'])

if get_option('b_sanitize') == 'none'
  # These scenarios again, with the bugs that they show.
  foreach name, sources : {
    'register_seeded': ['store/register/companions_test.cpp', 'store/register/leases_test.cpp', 'store/register/outcome_test.cpp',
                        'store/register/sites_test.cpp'],
    'events_seeded': ['features/events/holder_test.cpp'],
  }
    test(name, executable('unit_' + name, sources, cpp_args: '-DCOVEY_SEEDED_BUGS', build_by_default: false,
                          link_whole: [seeded['rows'], seeded['events']], link_with: [unit_libs, register_world_lib],
                          dependencies: up_to['events'], override_options: unit_options['unit_rows']), suite: ['unit', 'long'])
  endforeach
endif
