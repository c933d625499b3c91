#include "features/events/core/targets.h"

#include <algorithm>

namespace covey {

std::string_view kind_name(rows::TargetRow::Kind kind) {
  switch (kind) {
    case rows::TargetRow::WEBHOOK: return "webhook";
    case rows::TargetRow::KAFKA: return "kafka";
    case rows::TargetRow::MQTT: return "mqtt";
    case rows::TargetRow::NATS: return "nats";
    case rows::TargetRow::AMQP: return "amqp";
    case rows::TargetRow::REDIS: return "redis";
    case rows::TargetRow::QUEUE: return "queue";
    default: return "unknown";  // of a later release
  }
}

std::string target_arn(const rows::TargetRow& target) {
  return "arn:covey:sqs::" + target.name() + ":" + std::string(kind_name(target.kind()));
}

bool may_send(const rows::TargetRow& target, std::string_view owner) {
  const auto& owners = target.owners();
  return target.all_owners() || std::find(owners.begin(), owners.end(), owner) != owners.end();
}

}  // namespace covey
