subdir('layout')
subdir('amnesia')

members_deps = [base_os_dep, swim_dep, crypt_dep, config_dep, cluster_dep]
members_lib = static_library('members', run_command(together, 'members',
  'members/gossip_thread.cpp', 'members/known_nodes.cpp', 'members/known_peers.cpp', 'members/member_file.cpp', 'members/own_meta.cpp',
  'secrets/invitations.cpp', 'secrets/secret_doubt.cpp', 'secrets/secret_inquiry.cpp', 'secrets/secret_rotation.cpp',
  check: true).stdout().split(), dependencies: members_deps)
members_dep = declare_dependency(link_with: members_lib, dependencies: members_deps)
