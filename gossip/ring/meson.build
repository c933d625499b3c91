ring_lib = static_library('ring', run_command(together, 'ring',
  'assign.cpp', 'bucket_copies.cpp', 'columns.cpp', 'flow.cpp', 'layout.cpp',
  'layout_codec.cpp', 'outage.cpp', 'quotas.cpp', 'recovery.cpp', 'room.cpp', 'topology.cpp', check: true).stdout().split(),
  include_directories: root_inc, dependencies: [base_dep, xxhash_dep])
ring_dep = declare_dependency(link_with: ring_lib, include_directories: root_inc, dependencies: [base_dep, xxhash_dep])
