// TargetsApi: /v1/targets: where the events of buckets may go, and who may send them there.
#pragma once

#include <string>
#include <vector>

#include "admin/feature.h"
#include "features/events/core/events.h"

namespace covey {

// Errors: kNotImplemented, which says what to do, while the cluster's level is below kEventsLevel.
Status check_events_level(const Topology& topology);
// Asks the other nodes first, so that the target is the newest. Errors: kNotFound, kUnavailable.
Task<Result<TargetRef>> find_target(EventTargets& targets, std::string name, TimePoint deadline);
// Without its secrets.
Json target_json(const rows::TargetRow& target, const UserNames& names);
// Whether one of the bucket's rules names the target.
bool feeds(const BucketState& bucket, std::string_view target);

class TargetsApi {
 public:
  struct Sources : Feature::Core {
    Events& events;
  };
  // Everything outlives it.
  explicit TargetsApi(Sources sources) : sources_(std::move(sources)) {}

  // GET usable {"user"}: names and ARNs of the targets that this user's buckets may use.
  // POST add, allow, test, remove: {"name", ...}. Address, password and signing key of `add` stand
  // in "secrets", which the audit log leaves out.
  Task<HttpResponse> answer(std::string method, std::string verb, Json wish);

 private:
  Json usable(const std::string& user) const;
  Task<Result<Json>> add(Json wish);
  Task<Result<Json>> allow(Json wish);
  Task<Result<Json>> test(Json wish);
  // Answers with "removed": false and the "buckets" that still have rules for the target. With
  // "rules" it takes these rules out for some seconds, and the command asks again.
  Task<Result<Json>> remove(Json wish);
  Task<Status> remove_rules(std::string bucket, std::string target);

  Sources sources_;
};

}  // namespace covey
