// LinksApi: /v1/links: the other stores that buckets are sent to, and the clusters that may send
// here. docs/guide/replication.md describes the commands behind it.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "admin/core.h"
#include "features/events/core/events.h"
#include "features/replication/core/links.h"
#include "proto/protocol.h"

namespace covey {

// A request that asks the other side, or changes many buckets, begins no further step after this.
// The command waits longer.
inline constexpr std::chrono::seconds kLinkRequestWithin{120};
inline constexpr std::chrono::seconds kGreetedWithin{20};

// Errors: kConflict (the link is the way back of an import, which alone may change it).
Status check_not_way_back(bool is_importing, const std::string& link);

class LinksApi {
 public:
  struct Sources : AdminCore {
    Links& links;
    Events& events;
    std::function<bool()> is_importing;
  };
  // Everything outlives it.
  LinksApi(AdminRegistry& admin, Sources sources);

 private:
  // One bucket of a change.
  struct Plan {
    BucketRef bucket;  // as it was
    api::LinkRuleChange change;
    api::LinkGreeting greeting;
    std::string setting;  // from Links::prepare()
  };

  // links_api.cpp
  Task<Result<api::Link>> pause(bool paused, api::ByName request);
  Task<Result<api::Link>> retry(api::ByName request);
  Task<Result<api::Link>> forget(api::ByName request);
  Task<Result<api::LinkBuckets>> resync(api::LinkRequest request);
  Task<Result<api::LinkBuckets>> remove(api::LinkRequest request);
  Task<Result<api::LinkCheckStep>> check(api::LinkCheckRequest request);
  Task<Status> take_rules_out(std::string bucket, std::string link);
  // Asks the other nodes first, so that the link is the newest. Errors: kNotFound, kUnavailable.
  Task<Result<LinkRef>> find(std::string name);
  Task<Result<BucketRef>> find_bucket(std::string name);
  // Those with rules for the link, or the one called `only`. Errors: kNotFound (that has none).
  Task<Result<std::vector<BucketRef>>> buckets_of(std::string link, std::string only);
  // An empty setting means no rules. Errors: kPreconditionFailed (the bucket's setting is no longer
  // `expected`).
  Task<Status> store_rules(std::string bucket, std::string expected, std::string setting);
  Task<Status> edit_rules(std::string bucket, std::function<Status(std::string& setting)> edit);
  static std::string rules_setting_of(const BucketState& bucket);

  // link_status.cpp
  Task<Result<std::vector<api::LinkStatus>>> status(api::ByName request);
  api::Link describe(const rows::LinkRow& link) const;

  // link_change.cpp
  Task<Result<api::LinkChanged>> change(bool adds, api::LinkChange request);
  Task<Result<std::vector<Plan>>> plan(const api::LinkChange& request, bool adds, bool all_buckets);
  Task<Status> change_owners(rows::LinkRow& link, const api::LinkChange& request);
  Task<Status> greet_all(rows::LinkRow& link, std::vector<Plan>& plans, TimePoint until);
  Task<Status> prepare(LinkRef link, Plan& one, bool moves, TimePoint until);
  Task<Status> store(LinkRef link, Plan& one, bool moves, TimePoint until);
  Task<Status> store_all(LinkRef link, std::vector<Plan>& plans, bool moves, TimePoint until);

  // link_accept.cpp
  Task<Result<api::LinkAccepted>> accept(api::LinkAcceptRequest request);
  Task<Result<std::string>> owner_for_new_buckets(std::string named);
  Task<Result<api::LinkAcceptedBucket>> ready_bucket(std::string name, BucketRef bucket,
                                                     std::string owner,
                                                     const api::LinkAcceptRequest& request);

  Sources sources_;
};

}  // namespace covey
