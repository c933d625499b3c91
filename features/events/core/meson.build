events_core_deps = [objects_dep, sodium_dep]
# Sources with seeded bugs (base/core/seeded_bug.h): a library of their own, so that simulations can take them with the bugs.
events_core_seedable = ['backlog.cpp', 'outbox.cpp', 'page_events.cpp']
events_core_seedable_lib = static_library('events_core_seedable', run_command(together, 'events_core_seedable', events_core_seedable, check: true).stdout().split(),
  include_directories: root_inc, dependencies: events_core_deps)
events_core_lib = static_library('events_core', run_command(together, '--at-most=6', 'events_core',
  'calls.cpp', 'stream_saver.cpp', 'stream_state.cpp', 'stream_worker.cpp', 'pusher.cpp', 'rules.cpp', 'service.cpp', 'subscriptions.cpp', 'tables.cpp',
  'targets.cpp', 'teller.cpp', 'watch.cpp', check: true).stdout().split(),
  include_directories: root_inc, dependencies: events_core_deps)
events_core_dep = declare_dependency(link_with: [events_core_lib, events_core_seedable_lib], include_directories: root_inc, dependencies: events_core_deps)

# As register_seeded_lib (store/register/meson.build).
events_core_seeded_lib = static_library('events_core_seeded', run_command(together, 'events_core_seeded', events_core_seedable, check: true).stdout().split(),
  cpp_args: '-DCOVEY_SEEDED_BUGS', build_by_default: false, include_directories: root_inc, dependencies: events_core_deps)
events_core_seeded_dep = declare_dependency(link_whole: events_core_seeded_lib)
