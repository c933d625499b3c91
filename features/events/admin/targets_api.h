// TargetsApi: /v1/targets: where the events of buckets may go, and who may send them there.
#pragma once

#include <string>
#include <vector>

#include "admin/core.h"
#include "features/events/core/events.h"

namespace covey {

// Errors: kNotImplemented, which says what to do, while the cluster's level is below kEventsLevel.
Status check_events_level(const Topology& topology);
// Asks the other nodes first, so that the target is the newest. Errors: kNotFound, kUnavailable.
Task<Result<TargetRef>> find_target(EventTargets& targets, std::string name, TimePoint deadline);
// All but the users. Errors: kInvalid.
Result<rows::TargetRow> target_from(const api::NewTarget& request);
// As operators give it: "whsec_...".
std::string signing_key_text(const rows::TargetRow& target);
// Without its secrets.
api::Target shown_target(const rows::TargetRow& target, const UserNames& names);
// Whether one of the bucket's rules names the target.
bool feeds(const BucketState& bucket, std::string_view target);

class TargetsApi {
 public:
  TargetsApi(AdminRegistry& admin, const AdminCore& core, Events& events);

 private:
  std::vector<api::UsableTarget> usable(const api::ByUser& request) const;
  Task<Result<api::AddedTarget>> add(api::NewTarget request);
  Task<Result<api::Target>> allow(api::TargetGrant request);
  Task<Result<api::TargetTest>> test(api::ByName request);
  Task<Result<api::RemovedTarget>> remove(api::TargetRemoval request);
  Task<Result<rows::TargetRow>> with_users(rows::TargetRow target, api::TargetUsers users,
                                           bool revoke);
  Task<Status> remove_rules(std::string bucket, std::string target);

  AdminCore core_;
  Events& events_;
};

}  // namespace covey
