// EventTargets: where events may go. An operator defines each target once for the cluster. Every
// node has them all, in a control table, sealed by the cluster's secret.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "proto/feed.pb.h"
#include "store/crypt/cluster_sealer.h"
#include "store/table/control.h"

namespace covey {

inline constexpr size_t kTargetsMax = 64;
inline constexpr size_t kTargetNameBytesMax = 64;

using TargetRef = std::shared_ptr<const rows::TargetRow>;

// "webhook", "kafka", "mqtt", "nats", "amqp", "redis", "queue".
std::string_view kind_name(rows::TargetRow::Kind kind);
// "arn:covey:sqs::kitchen:webhook"
std::string target_arn(const rows::TargetRow& target);
// Letters, digits, '-' and '_'.
bool is_target_name(std::string_view name);
// Whether the buckets of this user may send events to the target.
bool may_send(const rows::TargetRow& target, std::string_view owner);

class EventTargets final : public SealedTable {
 public:
  // `tables` outlives it. REQUIRES: sodium_init() was called.
  EventTargets(ControlTables& tables, const std::vector<std::string>& cluster_secrets);

  // What this node knows now. Null: there is none. A change of the target makes another object.
  TargetRef find(std::string_view name) const;
  std::vector<TargetRef> list() const;  // by name
  // As ControlTables::confirm: before the absence of a target is an answer.
  Task<Status> confirm(TimePoint deadline) { return tables_.confirm(deadline); }
  // Adds the target, or replaces the one of its name. Errors: kInvalid (its name), kTooLarge (there
  // are kTargetsMax), and those of ControlTables::put.
  Task<Status> put(rows::TargetRow target, TimePoint deadline);
  Task<Status> remove(std::string name, TimePoint deadline);

  // As ClusterSealer has it.
  void use_secrets(const std::vector<std::string>& cluster_secrets);
  size_t to_reseal() const override { return to_reseal_.size(); }
  Task<Status> reseal(TimePoint deadline) override;

 private:
  void reload(std::string_view name);

  ControlTables& tables_;
  ClusterSealer sealer_;
  std::map<std::string, TargetRef, std::less<>> targets_;
  std::set<std::string> to_reseal_;
};

}  // namespace covey
