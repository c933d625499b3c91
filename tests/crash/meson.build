# What a power cut may leave of the real stores on a real file system (README.md).
crash_deps = declare_dependency(compile_args: no_exceptions, link_with: sim_runtime_lib, dependencies: up_to['disks'])
crash_lib = static_library('crash', unit_source['crash'], unit_source['syscalls'], dependencies: crash_deps)
# link_whole: the definitions of libc's names must be in the program.
crash_states = executable('crash_states', 'states_main.cpp', link_whole: crash_lib, dependencies: crash_deps)
# Each file operation fails in turn.
crash_faults = executable('crash_faults', 'faults_main.cpp', link_whole: crash_lib, dependencies: crash_deps)
# Damage to a stopped store's files. What it lets through is counted (docs/internals/adr/0001-absence.md); bytes that are served
# wrong fail it.
crash_damage = executable('crash_damage', 'damage_main.cpp', link_whole: crash_lib, dependencies: crash_deps)
# Short forms: every third point and few draws, every ninth call, few flips. Not with sanitizers, which have definitions
# of libc's names of their own.
if get_option('b_sanitize') == 'none'
  test('crash_states', crash_states, args: ['--states', '4000', '--step', '3', '--draws', '3'], suite: ['unit', 'extended'], timeout: 600)
  test('crash_faults', crash_faults, args: ['--step', '9'], suite: ['unit', 'extended'], timeout: 600)
  test('crash_damage', crash_damage, args: ['--trials', '600'], suite: ['unit', 'extended'], timeout: 600)
endif
