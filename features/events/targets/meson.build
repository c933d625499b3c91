# The client libraries of the other brokers are loaded when a target needs them: only their headers are used here.
foreach header : ['librdkafka/rdkafka.h', 'mosquitto.h', 'nats/nats.h', 'amqp.h']
  meson.get_compiler('cpp').has_header(header, required: true)
endforeach
# Its shared library has another name in each release of Debian.
hiredis_dep = meson.get_compiler('cpp').find_library('hiredis', static: true)

event_targets_deps = [base_os_dep, proto_dep, auth_dep, remote_dep, events_api_dep, hiredis_dep, llhttp_dep, ssl_dep, sodium_dep, json_dep]
event_targets_lib = static_library('event_targets', run_command(together, 'event_targets',
  'amqp.cpp', 'courier.cpp', 'kafka.cpp', 'mqtt.cpp', 'nats.cpp', 'redis.cpp', 'shared_library.cpp', 'sinks.cpp', 'target_address.cpp',
  'target_options.cpp', 'threaded_sink.cpp', 'webhook.cpp', 'wire.cpp', check: true).stdout().split(),
  include_directories: root_inc, dependencies: event_targets_deps)
event_targets_dep = declare_dependency(link_with: event_targets_lib, include_directories: root_inc, dependencies: event_targets_deps)
