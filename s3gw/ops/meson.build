ops_lib = static_library('ops', run_command(together, 'ops',
  'access.cpp', 'acl.cpp', 'attributes.cpp', 'bucket_log.cpp', 'buckets.cpp', 'copy.cpp', 'cors.cpp', 'deeds.cpp', 'delete.cpp', 'encoded_words.cpp',
  'encryption.cpp', 'error_document.cpp', 'fields.cpp', 'form.cpp', 'gateway.cpp', 'list.cpp', 'multipart.cpp', 'multipart_list.cpp',
  'names.cpp', 'notification.cpp', 'lock.cpp', 'minio_admin.cpp', 'minio_health.cpp', 'objects_get.cpp', 'objects_put.cpp', 'policy.cpp', 'post_form.cpp', 'replication.cpp', 'reply.cpp', 'request_context.cpp', 'request_counters.cpp', 'request_record.cpp', 'route.cpp', 'lifecycle.cpp',
  'settings.cpp', 'tagging.cpp', 'text.cpp', 'website.cpp', check: true).stdout().split(),
  include_directories: root_inc,
  dependencies: [base_dep, errors_dep, http_dep, auth_dep, access_dep, xml_dep, objects_dep, crypto_dep], override_options: on_requests)
ops_dep = declare_dependency(link_with: ops_lib, include_directories: root_inc,
  dependencies: [base_dep, errors_dep, http_dep, auth_dep, access_dep, xml_dep, objects_dep, crypto_dep])
