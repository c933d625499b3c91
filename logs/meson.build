logs_lib = static_library('logs', run_command(together, 'logs',
  'audit_log.cpp', 'bucket_logs.cpp', 'line_log.cpp', 'log_archive.cpp', 'object_log.cpp', 'recent_errors.cpp', 'request_log.cpp', 'trace.cpp', check: true).stdout().split(),
  include_directories: root_inc, dependencies: [base_dep, config_dep, ops_dep, isal_dep, base_os_dep])
logs_dep = declare_dependency(link_with: logs_lib, include_directories: root_inc, dependencies: [base_dep, config_dep, ops_dep])
