# Messages and marks; the simulation of whole nodes may run these, too.
# Sources with seeded bugs (base/core/seeded_bug.h): a library of their own, so that simulations can take them with the bugs.
witness_seedable = [
  'sessions.cpp']
witness_seedable_lib = static_library('witness_seedable', run_command(together, 'witness_seedable', witness_seedable, check: true).stdout().split(),
  include_directories: root_inc, dependencies: [base_dep, ring_dep, proto_dep, meta_dep])
witness_lib = static_library('witness', run_command(together, 'witness', 'marks.cpp', 'start_check.cpp', 'witness.cpp', check: true).stdout().split(),
  include_directories: root_inc, dependencies: [base_dep, ring_dep, proto_dep, meta_dep])
witness_dep = declare_dependency(link_with: [witness_lib, witness_seedable_lib], include_directories: root_inc,
  dependencies: [base_dep, ring_dep, proto_dep, meta_dep])

# For simulations only: the source that has a seeded bug (base/core/seeded_bug.h), compiled with it.
witness_seeded_lib = static_library('witness_seeded', run_command(together, 'witness_seeded', witness_seedable, check: true).stdout().split(),
  cpp_args: '-DCOVEY_SEEDED_BUGS', build_by_default: false,
  include_directories: root_inc, dependencies: [base_dep])
witness_seeded_dep = declare_dependency(link_whole: witness_seeded_lib)
