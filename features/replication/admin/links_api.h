// LinksApi: /v1/links: the other stores that buckets are sent to, and the clusters that may send
// here. docs/guide/replication.md describes the commands behind it.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "admin/feature.h"
#include "features/events/core/events.h"
#include "features/replication/core/links.h"

namespace covey {

// A request that asks the other side, or changes many buckets, begins no further step after this.
// The command waits longer.
inline constexpr std::chrono::seconds kLinkRequestWithin{120};
inline constexpr std::chrono::seconds kGreetedWithin{20};

// Errors: kConflict (the link is the way back of an import, which alone may change it).
Status check_not_way_back(bool is_importing, const std::string& link);

class LinksApi {
 public:
  struct Sources : Feature::Core {
    Links& links;
    Events& events;
    std::function<bool()> is_importing;
  };
  // Everything outlives it.
  explicit LinksApi(Sources sources) : sources_(std::move(sources)) {}

  // GET {"name"}: the state of one link, or of all. GET check {"name", "bucket", "from"}: one step.
  // POST accept, add, set, pause, resume, retry, forget, resync, remove: {"name", ...}. Address and
  // secret key stand in "secrets", which the audit log leaves out. Without "versions": true,
  // accept, add and set change nothing if a bucket lacks versions, and answer "needs_versions".
  Task<HttpResponse> answer(std::string method, std::string verb, Json wish);

 private:
  // One bucket of a change.
  struct Plan {
    BucketRef bucket;  // as it was
    rows::LinkRules rules;
    std::string there;
    std::string setting;  // from Links::prepare()
  };

  // links_api.cpp
  Task<Result<Json>> act(std::string verb, Json wish);
  Task<Result<Json>> pause(LinkRef link, bool paused);
  Task<Result<Json>> resync(LinkRef link, std::string only);
  Task<Result<Json>> remove(LinkRef link, std::string only);
  Task<Result<Json>> check(Json wish);
  Task<Status> take_rules_out(std::string bucket, std::string link);
  // Asks the other nodes first, so that the link is the newest. Errors: kNotFound, kUnavailable.
  Task<Result<LinkRef>> find(std::string name);
  Task<Result<BucketRef>> find_bucket(std::string name);
  // Those with rules for the link, or the one called `only`. Errors: kNotFound (that has none).
  Task<Result<std::vector<BucketRef>>> buckets_of(std::string link, std::string only);
  // Empty `setting`: the bucket has no rules.
  Task<Status> store_rules(std::string bucket, std::string setting);
  Status check_level() const;
  TimePoint soon() const;
  static Error of_bucket(const std::string& bucket, const Error& error);

  // link_status.cpp
  Task<Result<Json>> status(std::string only);
  // Without its secret.
  Json link_json(const rows::LinkRow& link) const;

  // link_change.cpp
  Task<Result<Json>> change(Json wish, bool adds);
  Task<Result<std::vector<Plan>>> plan(std::string link, Json wish, bool adds, bool all_buckets);
  Task<Status> change_owners(rows::LinkRow& link, Json wish);
  Task<Result<Json>> greet_all(rows::LinkRow& link, const std::vector<Plan>& plans,
                               TimePoint until);
  Task<Status> prepare_all(LinkRef link, std::vector<Plan>& plans, bool moves, TimePoint until);
  Task<Status> store_all(LinkRef link, const std::vector<Plan>& plans);

  // link_accept.cpp
  Task<Result<Json>> accept(Json wish);
  Task<Result<std::string>> owner_for_new_buckets(std::string named);
  Task<Result<Json>> ready_bucket(std::string name, BucketRef bucket, std::string owner, Json wish);

  Sources sources_;
};

}  // namespace covey
