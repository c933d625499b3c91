# base/os: the real loop, clock, disk and network on libuv.
base_os_lib = static_library('base_os', run_command(together, 'base_os',
  'address.cpp', 'encrypted_folder.cpp', 'in_place.cpp', 'interfaces.cpp', 'mounts.cpp', 'os_disk.cpp', 'os_file.cpp', 'os_rng.cpp', 'saved_text.cpp', 'scheduling.cpp', 'signals.cpp', 'timer_heap.cpp',
  'uv_datagrams.cpp', 'uv_loop.cpp', 'uv_pool.cpp', check: true).stdout().split(),
  include_directories: root_inc, dependencies: [base_dep, uv_dep, sodium_dep, thread_dep])
base_os_dep = declare_dependency(link_with: base_os_lib, dependencies: [base_dep, uv_dep, sodium_dep, thread_dep])
