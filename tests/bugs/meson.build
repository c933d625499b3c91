# The test programs, linked again with the libraries that contain seeded bugs.
with_bugs = []
foreach unit : ['gossip', 'disks', 'rows', 'model', 'objects', 'repair', 'cluster', 'events', 'replication', 'import']
  with_bugs += seeded[unit]
endforeach
relinked = {'link_whole': with_bugs, 'link_with': [unit_libs, cluster_world_lib], 'dependencies': up_to['node'], 'build_by_default': false}
foreach name, program : programs + {'cluster_sim': cluster_sim, 'lost_stripe': lost_stripe, 'register_sim': register_sim, 'rollbacks': rollbacks, 'small_objects': small_objects}
  executable(name, objects: program.extract_all_objects(recursive: false), kwargs: relinked)
endforeach
executable('large_partitions', '../sim/cluster/large_partitions_main.cpp', cpp_args: '-DCOVEY_SEEDED_BUGS',
           override_options: ['optimization=g'], kwargs: relinked)
executable('crash_states', objects: crash_states.extract_all_objects(recursive: false), link_whole: [crash_lib, seeded['disks']],
           dependencies: crash_deps, build_by_default: false)
