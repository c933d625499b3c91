admin_lib = static_library('admin', run_command(together, 'admin',
  'activity.cpp', 'admin.cpp', 'audit.cpp', 'box_api.cpp', 'buckets_api.cpp', 'cluster_view.cpp', 'encryption_api.cpp', 'event_health.cpp', 'events_api.cpp', 'failing_jobs.cpp', 'headline.cpp', 'health.cpp', 'health_watch.cpp', 'jobs.cpp', 'last_hour.cpp', 'layout_api.cpp',
  'classes_api.cpp', 'folder_api.cpp', 'form_figures.cpp', 'import_api.cpp', 'import_health.cpp', 'import_start.cpp',
  'link_accept.cpp', 'link_change.cpp', 'link_health.cpp', 'link_status.cpp', 'link_wish.cpp', 'links_api.cpp',
  'metric_text.cpp', 'metrics.cpp', 'minio_info.cpp', 'old_metrics.cpp', 'own_numbers.cpp', 'peer_questions.cpp', 'policies_api.cpp', 'problems.cpp', 'process_metrics.cpp', 'quotas.cpp',
  'reply.cpp', 'request_metrics.cpp', 'room.cpp', 'rules.cpp', 'secret_api.cpp', 'secret_doubt.cpp', 'sizes.cpp', 'status_api.cpp', 'targets_api.cpp', 'trace_api.cpp', 'unserved.cpp',
  'upkeep_api.cpp', 'user_lists.cpp', 'user_names.cpp', 'users_api.cpp', 'verdict.cpp', check: true).stdout().split(),
  include_directories: root_inc, dependencies: [base_dep, ring_dep, cluster_dep, proto_dep, objects_dep, forms_dep, block_repair_dep, http_dep, ops_dep, identity_dep, logs_dep, feed_dep, link_dep, import_dep, events_api_dep, notify_dep, json_dep], override_options: seldom_run)
admin_dep = declare_dependency(link_with: admin_lib, include_directories: root_inc,
  dependencies: [base_dep, ring_dep, cluster_dep, proto_dep, objects_dep, forms_dep, block_repair_dep, http_dep, ops_dep, identity_dep, logs_dep, feed_dep, link_dep, import_dep, events_api_dep, notify_dep, json_dep])
