# The result changes only with a release tag, so other commits relink nothing.
version = meson.project_version()
version_source = vcs_tag(output: 'version.cpp', fallback: version + '+dev',
  input: configure_file(input: 'constant.cpp.in', output: 'version.cpp.in', configuration: {'NAME': 'kCoveyVersion', 'VALUE': '@VCS_TAG@'}),
  command: ['sh', '-c', '[ "$(git -c "safe.directory=*" describe --tags --always --dirty --match "v$0")" = "v$0" ] && echo "$0"', version])
commit_source = vcs_tag(output: 'commit.cpp', fallback: 'unknown',
  input: configure_file(input: 'constant.cpp.in', output: 'commit.cpp.in', configuration: {'NAME': 'kCoveyCommit', 'VALUE': '@VCS_TAG@'}),
  command: ['git', '-c', 'safe.directory=*', 'describe', '--always', '--dirty', '--exclude=*'])
