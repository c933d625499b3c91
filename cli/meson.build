meson.get_compiler('cpp').has_header('CLI/CLI.hpp', required: true)  # libcli11-dev
cli_deps = [admin_dep, doctor_dep, sodium_dep]
cli_lib = static_library('cli', commit_source, run_command(together, 'cli',
  'ask_cluster.cpp', 'class_commands.cpp', 'cli.cpp', 'client.cpp', 'cloud_config.cpp', 'cluster_commands.cpp', 'completion.cpp',
  'doctor_command.cpp', 'image_command.cpp', 'init.cpp', 'join.cpp', 'kms_commands.cpp', 'layout_commands.cpp', 'man_page.cpp',
  'meta_commands.cpp', 'policy_commands.cpp', 'prepare_command.cpp', 'print.cpp', 'recover_command.cpp',
  'reload_command.cpp', 'repair_commands.cpp', 'secret_commands.cpp', 'secret_input.cpp', 'size_commands.cpp', 'store_commands.cpp',
  'trace_command.cpp', 'who_command.cpp',
  check: true).stdout().split(), dependencies: cli_deps, override_options: seldom_run)
cli_dep = declare_dependency(link_with: cli_lib, dependencies: cli_deps)
