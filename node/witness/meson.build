# Messages and marks; the simulation of whole nodes may run these, too.
# Sources with seeded bugs (base/core/seeded_bug.h): a library of their own, so that simulations can take them with the bugs.
witness_seedable = [
  'sessions.cpp']
witness_seedable_lib = static_library('witness_seedable', run_command(together, 'witness_seedable', witness_seedable, check: true).stdout().split(),
  include_directories: root_inc, dependencies: [base_dep, ring_dep, proto_dep, meta_dep])
witness_lib = static_library('witness', run_command(together, 'witness', 'marks.cpp', 'start_check.cpp', 'witness.cpp', check: true).stdout().split(),
  include_directories: root_inc, dependencies: [base_dep, ring_dep, proto_dep, meta_dep])
witness_core_dep = declare_dependency(link_with: [witness_lib, witness_seedable_lib], include_directories: root_inc,
  dependencies: [base_dep, ring_dep, proto_dep, meta_dep])

# What it means for the folders of a real node.
rebirth_lib = static_library('rebirth', run_command(together, 'rebirth', 'data_owner.cpp', 'mount_points.cpp', 'rebirth.cpp', check: true).stdout().split(),
  include_directories: root_inc, dependencies: [base_dep, base_os_dep, meta_dep, config_dep, identity_dep], override_options: seldom_run)
witness_dep = declare_dependency(link_with: rebirth_lib, include_directories: root_inc,
  dependencies: [witness_core_dep, base_dep, base_os_dep, meta_dep, config_dep, identity_dep])

# For simulations only: the source that has a seeded bug (base/core/seeded_bug.h), compiled with it.
witness_seeded_lib = static_library('witness_seeded', run_command(together, 'witness_seeded', witness_seedable, check: true).stdout().split(),
  cpp_args: '-DCOVEY_SEEDED_BUGS', build_by_default: false,
  include_directories: root_inc, dependencies: [base_dep])
witness_seeded_dep = declare_dependency(link_whole: witness_seeded_lib)
