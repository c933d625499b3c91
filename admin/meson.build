admin_deps = [erasure_dep, block_repair_dep, ops_dep, report_dep, cluster_dep, box_dep, logs_dep]
admin_lib = static_library('admin', run_command(together, 'admin',
  'activity.cpp', 'admin.cpp', 'audit.cpp', 'box_api.cpp', 'buckets_api.cpp', 'classes_api.cpp', 'cluster_view.cpp', 'encryption_api.cpp',
  'failing_jobs.cpp', 'erasure_figures.cpp', 'headline.cpp', 'health.cpp', 'health_watch.cpp', 'jobs.cpp', 'last_hour.cpp', 'layout_admin.cpp',
  'layout_api.cpp', 'metrics.cpp', 'minio_info.cpp', 'old_metrics.cpp', 'own_numbers.cpp', 'own_problems.cpp', 'peer_questions.cpp',
  'policies_api.cpp', 'process_metrics.cpp', 'quotas.cpp', 'reply.cpp', 'request_metrics.cpp', 'room.cpp', 'rules.cpp', 'secret_api.cpp',
  'sizes.cpp', 'status_api.cpp', 'trace_api.cpp', 'unserved.cpp', 'upkeep_api.cpp', 'user_lists.cpp', 'user_names.cpp', 'users_api.cpp',
  'verdict.cpp',
  check: true).stdout().split(), dependencies: admin_deps, override_options: seldom_run)
admin_dep = declare_dependency(link_with: admin_lib, dependencies: admin_deps)
