# Protobuf messages without gRPC: peer/grpc carries raw bytes, so no gRPC code is generated.
protos = ['rows', 'peer', 'iam', 'events', 'link', 'replication', 'user_sync', 'import', 'restore', 'apply']
proto_sources = []
proto_headers = []
foreach name : protos
  target = custom_target(name + '_pb', input: name + '.proto', output: [name + '.pb.cc', name + '.pb.h'],
    command: [protoc, '--proto_path=@CURRENT_SOURCE_DIR@/..', '--cpp_out=@BUILD_ROOT@', '@CURRENT_SOURCE_DIR@/../proto/' + name + '.proto'])
  proto_sources += target
  proto_headers += target[1]
endforeach
proto_lib = static_library('proto', proto_sources, cpp_args: [no_exceptions, profile_flags],
  include_directories: root_inc, dependencies: [protobuf_dep], override_options: ['werror=false', 'warning_level=0'])
# Depending on the headers orders the generated ones before their users.
proto_dep = declare_dependency(link_with: proto_lib, sources: proto_headers, include_directories: root_inc,
  dependencies: [protobuf_dep])

admin_api = custom_target(output: ['admin.api.h', 'admin.api.cpp'], depfile: 'admin.api.d',
  command: [find_program('admin/generate'), '--cpp', '@OUTDIR@'])
