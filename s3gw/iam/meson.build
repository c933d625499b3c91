iam_api_deps = [base_dep, errors_dep, auth_dep, access_dep, xml_dep, ops_dep, objects_dep, iam_dep, crypto_dep, sodium_dep, json_dep]
iam_api_lib = static_library('iam_api', run_command(together, 'iam_api',
  'api.cpp', 'cluster_rights.cpp', 'entity.cpp', 'groups.cpp', 'jwt.cpp', 'nothing.cpp', 'oidc.cpp', 'policies.cpp',
  'providers.cpp', 'roles.cpp', 'session_tags.cpp', 'sts.cpp', 'tags.cpp', 'users.cpp', check: true).stdout().split(), include_directories: root_inc, dependencies: iam_api_deps, override_options: seldom_run)
iam_api_dep = declare_dependency(link_with: iam_api_lib, include_directories: root_inc, dependencies: iam_api_deps)
