home_deps = [links_api_dep, remote_dep]
home_lib = static_library('home', run_command(together, 'home',
  'home_buckets.cpp', 'home_plan.cpp', 'home_receiver.cpp', 'home_rows.cpp', 'home_sender.cpp',
  check: true).stdout().split(), dependencies: home_deps, override_options: seldom_run)
home_dep = declare_dependency(link_with: home_lib, dependencies: home_deps)
