version_source = configure_file(input: 'constant.cpp.in', output: 'version.cpp',
  configuration: {'NAME': 'kCoveyVersion', 'VALUE': meson.project_version()})
commit_source = vcs_tag(output: 'commit.cpp', fallback: 'unknown',
  input: configure_file(input: 'constant.cpp.in', output: 'commit.cpp.in', configuration: {'NAME': 'kCoveyCommit', 'VALUE': '@VCS_TAG@'}),
  command: ['git', '-c', 'safe.directory=*', 'describe', '--always', '--dirty', '--exclude=*'])
