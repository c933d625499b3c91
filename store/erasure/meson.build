erasure_deps = [base_dep, ring_dep, proto_dep, meta_dep, quorum_dep, table_dep, register_dep, merged_dep, block_dep, objects_dep]
erasure_sources = ['classes.cpp', 'coder.cpp', 'copy_classes.cpp', 'messages.cpp', 'plan.cpp', 'service.cpp', 'profile_walk.cpp']
erasure_lib = static_library('erasure', run_command(together, 'erasure', erasure_sources, check: true).stdout().split(),
  include_directories: root_inc, dependencies: erasure_deps, override_options: seldom_run)
erasure_dep = declare_dependency(link_with: erasure_lib, include_directories: root_inc, dependencies: erasure_deps)
# As register_seeded_lib (store/register/meson.build).
erasure_seeded_lib = static_library('erasure_seeded', run_command(together, 'erasure_seeded', erasure_sources, check: true).stdout().split(),
  cpp_args: '-DCOVEY_SEEDED_BUGS', build_by_default: false, include_directories: root_inc, dependencies: erasure_deps, override_options: seldom_run)
erasure_seeded_dep = declare_dependency(link_whole: erasure_seeded_lib)
