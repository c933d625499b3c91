feed_deps = [objects_dep, sodium_dep]
# Sources with seeded bugs (base/core/seeded_bug.h): a library of their own, so that simulations can take them with the bugs.
feed_seedable = ['backlog.cpp', 'outbox.cpp', 'page_events.cpp']
feed_seedable_lib = static_library('feed_seedable', run_command(together, 'feed_seedable', feed_seedable, check: true).stdout().split(),
  include_directories: root_inc, dependencies: feed_deps)
feed_lib = static_library('feed', run_command(together, '--at-most=6', 'feed',
  'calls.cpp', 'feed_saver.cpp', 'feed_state.cpp', 'feed_worker.cpp', 'pusher.cpp', 'rules.cpp', 'service.cpp', 'subscriptions.cpp', 'tables.cpp',
  'targets.cpp', 'teller.cpp', 'watch.cpp', check: true).stdout().split(),
  include_directories: root_inc, dependencies: feed_deps)
feed_dep = declare_dependency(link_with: [feed_lib, feed_seedable_lib], include_directories: root_inc, dependencies: feed_deps)

# As register_seeded_lib (store/register/meson.build).
feed_seeded_lib = static_library('feed_seeded', run_command(together, 'feed_seeded', feed_seedable, check: true).stdout().split(),
  cpp_args: '-DCOVEY_SEEDED_BUGS', build_by_default: false, include_directories: root_inc, dependencies: feed_deps)
feed_seeded_dep = declare_dependency(link_whole: feed_seeded_lib)
