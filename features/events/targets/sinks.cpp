#include "features/events/targets/sinks.h"

#include "features/events/targets/connection.h"
#include "features/events/targets/threaded_sink.h"

namespace covey {

Status check_library(rows::TargetRow::Kind kind) {
  switch (kind) {
    case rows::TargetRow::KAFKA: return check_kafka_library();
    case rows::TargetRow::MQTT: return check_mqtt_library();
    case rows::TargetRow::NATS: return check_nats_library();
    case rows::TargetRow::AMQP: return check_amqp_library();
    default: return {};
  }
}

SinkMaker sink_maker(std::string region) {
  return [region = std::move(region)](const rows::TargetRow& target) {
    return make_threaded_sink(target, region);
  };
}

}  // namespace covey
