report_deps = [base_dep, json_dep]
report_lib = static_library('report', run_command(together, 'report',
  'metric_text.cpp', 'problems.cpp',
  check: true).stdout().split(), dependencies: report_deps, override_options: seldom_run)
report_dep = declare_dependency(link_with: report_lib, dependencies: report_deps)
