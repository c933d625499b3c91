// EventTargets: where events may go. An operator defines each target once for the cluster. Every
// node has them all, in a control table, sealed by the cluster's secret.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "proto/events.pb.h"
#include "store/crypt/sealed_rows.h"

namespace covey {

inline constexpr size_t kTargetsMax = 64;
inline constexpr size_t kTargetNameBytesMax = kSealedNameBytesMax;

using TargetRef = std::shared_ptr<const rows::TargetRow>;

// "webhook", "kafka", "mqtt", "nats", "amqp", "redis", "queue".
std::string_view kind_name(rows::TargetRow::Kind kind);
// "arn:covey:sqs::kitchen:webhook"
std::string target_arn(const rows::TargetRow& target);
inline bool is_target_name(std::string_view name) { return is_row_name(name); }
// Whether the buckets of this user may send events to the target.
bool may_send(const rows::TargetRow& target, std::string_view owner);

class EventTargets final : public SealedRows<rows::TargetRow> {
 public:
  // `tables` outlives it. REQUIRES: sodium_init() was called.
  EventTargets(ControlTables& tables, const std::vector<std::string>& cluster_secrets)
      : SealedRows(tables, cluster_secrets,
                   {"event-targets", "covey event targets 1", "event target", kTargetsMax}) {}
};

}  // namespace covey
