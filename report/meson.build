report_deps = [base_dep, json_dep]
version_source = configure_file(input: 'constant.cpp.in', output: 'version.cpp',
  configuration: {'NAME': 'kCoveyVersion', 'VALUE': meson.project_version()})
commit_source = vcs_tag(output: 'commit.cpp', fallback: 'unknown',
  input: configure_file(input: 'constant.cpp.in', output: 'commit.cpp.in', configuration: {'NAME': 'kCoveyCommit', 'VALUE': '@VCS_TAG@'}),
  command: ['git', '-c', 'safe.directory=*', 'describe', '--always', '--dirty', '--exclude=*'])
report_lib = static_library('report', version_source, run_command(together, 'report',
  'metric_text.cpp', 'problems.cpp',
  check: true).stdout().split(), dependencies: report_deps, override_options: seldom_run)
report_dep = declare_dependency(link_with: report_lib, dependencies: report_deps)
