# Sources with seeded bugs (base/core/seeded_bug.h): a library of their own, so that simulations can take them with the bugs.
cluster_seedable = [
  'change.cpp', 'layout_register.cpp', 'lead.cpp', 'mover.cpp']
cluster_seedable_lib = static_library('cluster_seedable', run_command(together, 'cluster_seedable', cluster_seedable, check: true).stdout().split(),
  include_directories: root_inc, dependencies: [base_dep, ring_dep, swim_dep, proto_dep, meta_dep, quorum_dep, xxhash_dep])
cluster_lib = static_library('cluster', run_command(together, '--at-most=18', 'cluster',
  'announcement.cpp', 'cluster.cpp', 'cluster_clock.cpp', 'gossip_view.cpp', 'layout_calls.cpp', 'layout_changes.cpp',
  'layout_draft.cpp', 'layout_messages.cpp', 'layout_planner.cpp', 'layout_store.cpp', 'levels.cpp', 'node_name.cpp', 'other_clusters.cpp',
  'own_address.cpp', 'ready_gate.cpp', 'recover.cpp', 'roster.cpp', 'standing.cpp', check: true).stdout().split(),
  include_directories: root_inc, dependencies: [base_dep, ring_dep, swim_dep, proto_dep, meta_dep, quorum_dep, xxhash_dep])
cluster_dep = declare_dependency(link_with: [cluster_lib, cluster_seedable_lib], include_directories: root_inc,
  dependencies: [base_dep, ring_dep, swim_dep, proto_dep, meta_dep, quorum_dep, xxhash_dep])
# As register_seeded_lib (store/register/meson.build).
cluster_seeded_lib = static_library('cluster_seeded', run_command(together, 'cluster_seeded', cluster_seedable, check: true).stdout().split(),
  cpp_args: '-DCOVEY_SEEDED_BUGS', build_by_default: false, include_directories: root_inc,
  dependencies: [base_dep, ring_dep, swim_dep, proto_dep, meta_dep, quorum_dep, xxhash_dep])
cluster_seeded_dep = declare_dependency(link_whole: cluster_seeded_lib)
