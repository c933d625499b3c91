http_lib = static_library('http', run_command(together, 'http',
  'body_pace.cpp', 'body_queue.cpp', 'chunked.cpp', 'connection.cpp', 'connections.cpp', 'loop_thread.cpp', 'parser.cpp', 'relay.cpp',
  'request.cpp', 'response.cpp', 'server.cpp', 'tls.cpp', check: true).stdout().split(),
  include_directories: root_inc, dependencies: [base_dep, base_os_dep, llhttp_dep, uv_dep, ssl_dep, errors_dep], override_options: on_requests)
http_dep = declare_dependency(link_with: http_lib, include_directories: root_inc,
  dependencies: [base_dep, base_os_dep, llhttp_dep, uv_dep, ssl_dep, errors_dep])
