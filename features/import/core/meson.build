import_deps = [link_dep]
# Sources with seeded bugs (base/core/seeded_bug.h): a library of their own, so that simulations can take them with the bugs.
import_seedable = ['claims.cpp', 'key_writer.cpp', 'state_table.cpp']
import_seedable_lib = static_library('import_seedable', run_command(together, 'import_seedable', import_seedable, check: true).stdout().split(),
  include_directories: root_inc, dependencies: import_deps, override_options: seldom_run)
import_lib = static_library('import', run_command(together, '--at-most=7', 'import',
  'bodies.cpp', 'check.cpp', 'final_check.cpp', 'follower.cpp', 'key_pairs.cpp', 'key_plan.cpp', 'ledger.cpp', 'names.cpp', 'pacer.cpp',
  'run.cpp', 'service.cpp', 'way_back.cpp', check: true).stdout().split(),
  include_directories: root_inc, dependencies: import_deps, override_options: seldom_run)
import_dep = declare_dependency(link_with: [import_lib, import_seedable_lib], include_directories: root_inc, dependencies: import_deps)

# As register_seeded_lib (store/register/meson.build).
import_seeded_lib = static_library('import_seeded', run_command(together, 'import_seeded', import_seedable, check: true).stdout().split(),
  cpp_args: '-DCOVEY_SEEDED_BUGS', build_by_default: false, include_directories: root_inc, dependencies: import_deps, override_options: seldom_run)
import_seeded_dep = declare_dependency(link_whole: import_seeded_lib)
