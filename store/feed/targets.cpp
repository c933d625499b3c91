#include "store/feed/targets.h"

#include <algorithm>

#include "base/core/log.h"

namespace covey {
namespace {

constexpr char kTargetTable[] = "event-targets";

}  // namespace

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

bool is_target_name(std::string_view name) {
  auto good = [](unsigned char c) { return (c < 128 && std::isalnum(c)) || c == '-' || c == '_'; };
  return !name.empty() && name.size() <= kTargetNameBytesMax &&
         std::all_of(name.begin(), name.end(), good);
}

bool may_send(const rows::TargetRow& target, std::string_view owner) {
  const auto& owners = target.owners();
  return target.all_owners() || std::find(owners.begin(), owners.end(), owner) != owners.end();
}

EventTargets::EventTargets(ControlTables& tables, const std::vector<std::string>& cluster_secrets)
    : tables_(tables), sealer_("covey event targets 1") {
  use_secrets(cluster_secrets);
  tables_.on_change(kTargetTable, [this](std::string_view name) { reload(name); });
}

void EventTargets::use_secrets(const std::vector<std::string>& cluster_secrets) {
  sealer_.use_secrets(cluster_secrets);
  for (const auto& [name, row] : tables_.list(kTargetTable)) reload(name);
}

void EventTargets::reload(std::string_view name) {
  const std::string key(name);
  targets_.erase(key);
  to_reseal_.erase(key);
  const auto sealed = tables_.get(kTargetTable, name);
  if (!sealed) return;
  const auto opened = sealer_.open(*sealed, name);
  auto target = std::make_shared<rows::TargetRow>();
  if (!opened || !target->ParseFromString(opened->plain)) {
    log_error("the event target {} was sealed under another cluster secret: add it again", name);
    return;
  }
  if (opened->under_other) to_reseal_.insert(key);
  targets_[key] = std::move(target);
}

TargetRef EventTargets::find(std::string_view name) const {
  auto it = targets_.find(name);
  return it == targets_.end() ? nullptr : it->second;
}

std::vector<TargetRef> EventTargets::list() const {
  std::vector<TargetRef> all;
  all.reserve(targets_.size());
  for (const auto& [name, target] : targets_) all.push_back(target);
  return all;
}

Task<Status> EventTargets::put(rows::TargetRow target, TimePoint deadline) {
  if (!is_target_name(target.name()))
    co_return fail(ErrorCode::kInvalid,
                   "the name of a target has 1 to 64 letters, digits, '-' and '_'");
  if (!find(target.name()) && targets_.size() >= kTargetsMax)
    co_return fail(ErrorCode::kTooLarge, "a cluster has at most " + std::to_string(kTargetsMax) +
                                             " event targets: remove one first");
  std::string sealed = sealer_.seal(target.SerializeAsString(), target.name());
  co_return co_await tables_.put(kTargetTable, target.name(), std::move(sealed), deadline);
}

Task<Status> EventTargets::remove(std::string name, TimePoint deadline) {
  return tables_.remove(kTargetTable, std::move(name), deadline);
}

Task<Status> EventTargets::reseal(TimePoint deadline) {
  const std::vector<std::string> waiting(to_reseal_.begin(), to_reseal_.end());
  for (const std::string& name : waiting) {
    const TargetRef target = find(name);
    if (!target || !to_reseal_.contains(name)) continue;
    std::string sealed = sealer_.seal(target->SerializeAsString(), name);
    Status done = co_await tables_.rewrite(kTargetTable, name, std::move(sealed), deadline);
    if (!done && !done.is(ErrorCode::kNotFound)) co_return done;
  }
  co_return Status();
}

}  // namespace covey
