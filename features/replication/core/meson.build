link_deps = [events_core_dep]
# Sources with seeded bugs (base/core/seeded_bug.h): a library of their own, so that simulations can take them with the bugs.
link_seedable = ['tidier.cpp']
link_seedable_lib = static_library('link_seedable', link_seedable, include_directories: root_inc, dependencies: link_deps, override_options: seldom_run)
link_lib = static_library('link', run_command(together, '--at-most=7', 'link',
  'cluster_bodies.cpp', 'cluster_calls.cpp', 'cluster_carrier.cpp', 'cluster_check.cpp', 'receiver.cpp', 'throttle.cpp', 'wire.cpp',
  'lane.cpp', 'link_table.cpp', 'progress.cpp', 'rules.cpp', 'sender.cpp', 'service.cpp', 'shortcut.cpp', 'visits.cpp', 'walk.cpp', check: true).stdout().split(),
  include_directories: root_inc, dependencies: link_deps, override_options: seldom_run)
link_dep = declare_dependency(link_with: [link_lib, link_seedable_lib], include_directories: root_inc, dependencies: link_deps)

# As register_seeded_lib (store/register/meson.build).
link_seeded_lib = static_library('link_seeded', link_seedable, cpp_args: '-DCOVEY_SEEDED_BUGS', build_by_default: false,
  include_directories: root_inc, dependencies: link_deps, override_options: seldom_run)
link_seeded_dep = declare_dependency(link_whole: link_seeded_lib)
