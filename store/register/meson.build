register_deps = [base_dep, ring_dep, proto_dep, meta_dep, quorum_dep]
# Sources with seeded bugs (base/core/seeded_bug.h): a library of their own, so that simulations can take them with the bugs.
register_seedable = [
  'acceptor.cpp', 'event_stream_holder.cpp', 'holder.cpp', 'learner.cpp', 'look_up.cpp', 'placement.cpp', 'positions.cpp', 'ranges.cpp', 'reader.cpp', 'replica.cpp',
  'router.cpp', 'service.cpp', 'settle.cpp', 'takeover.cpp', 'writer.cpp']
register_seedable_lib = static_library('register_seedable', run_command(together, 'register_seedable', register_seedable, check: true).stdout().split(),
  include_directories: root_inc, dependencies: register_deps + [xxhash_dep], override_options: on_requests)
register_lib = static_library('register', run_command(together, 'register',
  'attachments.cpp', 'calls.cpp', 'dead_runs.cpp', 'entry.cpp', 'event_stream_rows.cpp', 'fences.cpp', 'held_event_streams.cpp', 'holdings.cpp', 'learnt.cpp', 'merge.cpp', 'messages.cpp',
  'notices.cpp', 'proposals.cpp', 'rank_history.cpp', 'turns.cpp', 'usage.cpp', 'walk.cpp', check: true).stdout().split(),
  include_directories: root_inc, dependencies: register_deps + [xxhash_dep], override_options: on_requests)
register_dep = declare_dependency(link_with: [register_lib, register_seedable_lib], include_directories: root_inc, dependencies: register_deps)

# For simulations only: the sources that have seeded bugs (base/core/seeded_bug.h), compiled with them. A program
# that depends on register_seeded_dep as well has all of these, and from register_lib only the rest.
register_seeded_lib = static_library('register_seeded', run_command(together, 'register_seeded', register_seedable, check: true).stdout().split(),
  cpp_args: '-DCOVEY_SEEDED_BUGS', build_by_default: false,
  include_directories: root_inc, dependencies: register_deps + [xxhash_dep])
register_seeded_dep = declare_dependency(link_whole: register_seeded_lib)
