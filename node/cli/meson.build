meson.get_compiler('cpp').has_header('CLI/CLI.hpp', required: true)  # libcli11-dev
cli_lib = static_library('cli', run_command(together, 'cli',
  'ask_cluster.cpp', 'cli.cpp', 'client.cpp', 'cloud_config.cpp', 'cluster_commands.cpp', 'completion.cpp', 'doctor_command.cpp', 'event_commands.cpp', 'event_grammar.cpp', 'image_command.cpp', 'init.cpp', 'join.cpp', 'join_plan.cpp', 'kms_commands.cpp', 'layout_commands.cpp', 'link_check.cpp', 'link_commands.cpp', 'link_grammar.cpp', 'link_setup.cpp', 'link_status.cpp', 'link_text.cpp', 'man_page.cpp', 'meta_commands.cpp', 'print.cpp', 'recover_command.cpp', 'reload_command.cpp', 'repair_commands.cpp', 'secret_commands.cpp', 'secret_input.cpp',
  'class_commands.cpp', 'comparison.cpp', 'content_types.cpp', 'folder_command.cpp', 'folder_sender.cpp', 'folder_walk.cpp', 'import_end.cpp', 'import_follower.cpp', 'import_grammar.cpp', 'import_setup.cpp',
  'import_status.cpp', 'import_switch.cpp', 'import_text.cpp', 'interruption.cpp', 'way_options.cpp',
  'policy_commands.cpp', 'prepare_command.cpp', 'size_commands.cpp', 'store_commands.cpp', 'target_commands.cpp', 'trace_command.cpp', 'watch_command.cpp', 'who_command.cpp', check: true).stdout().split(),
  include_directories: root_inc, dependencies: [base_dep, config_dep, identity_dep, admin_dep, doctor_dep, service_dep, node_link_dep, sodium_dep, json_dep], override_options: seldom_run)
cli_dep = declare_dependency(link_with: cli_lib, include_directories: root_inc,
  dependencies: [base_dep, config_dep, identity_dep, admin_dep, doctor_dep, service_dep, node_link_dep, json_dep])
