# Small files and the service.
box_files_deps = [base_os_dep, meta_dep, config_dep]
box_files_lib = static_library('box_files', run_command(together, 'box_files',
  'data_owner.cpp', 'folders.cpp', 'join_plan.cpp', 'mount_points.cpp', 'rebirth.cpp', 'service.cpp',
  check: true).stdout().split(), dependencies: box_files_deps, override_options: seldom_run)
box_files_dep = declare_dependency(link_with: box_files_lib, dependencies: box_files_deps)

# What opens the stores, or speaks to other nodes.
box_deps = [box_files_dep, objects_dep, block_repair_dep, sync_dep, peer_grpc_dep, members_dep, witness_dep]
box_lib = static_library('box', run_command(together, 'box',
  'check_note.cpp', 'damaged_start.cpp', 'disk_watch.cpp', 'folder_keys.cpp', 'join_box.cpp', 'metadata_place.cpp', 'node_folders.cpp',
  'offline.cpp', 'rebuild.cpp',
  check: true).stdout().split(), dependencies: box_deps)
box_dep = declare_dependency(link_with: box_lib, dependencies: box_deps)
