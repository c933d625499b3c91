// Visits: what is asked of the other side of a link once, over a connection of its own: greetings,
// the check of new rules, and comparisons.
//
// Loop thread only.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "features/replication/core/carrier.h"

namespace covey {

class Visits {
 public:
  // Everything outlives it.
  Visits(Runtime runtime, const Topology& topology, LinkTable& links, Store& store,
         CarrierMaker make_carrier)
      : runtime_(runtime),
        topology_(topology),
        links_(links),
        store_(store),
        make_carrier_(std::move(make_carrier)) {}

  // As in Links.
  Task<Result<Greeting>> greet(LinkRef link, std::string bucket, std::vector<std::string> path,
                               TimePoint deadline);
  Task<Result<std::string>> prepare(BucketRef bucket, rows::LinkRules rules, std::string walk,
                                    TimePoint deadline);
  Task<Result<CheckPage>> check(BucketRef bucket, std::string link, std::string from,
                                TimePoint deadline);
  // As Receiver::Reach. A side that does not answer is left out.
  Task<std::vector<rows::LinkedBucket>> reach(BucketRef bucket, std::vector<std::string> path);

  // Those under way end soon, and no other begins.
  void stop();

 private:
  class Visit;
  Status admit() const;
  Task<Result<LinkRef>> usable_link(BucketRef bucket, std::string name, TimePoint deadline);
  Task<Status> check_other_side(BucketRef bucket, LinkRef link, std::string there,
                                TimePoint deadline);
  Task<void> reach_over(LinkRef link, std::string there, std::vector<std::string> path,
                        std::vector<rows::LinkedBucket>& reached);

  Runtime runtime_;
  const Topology& topology_;
  LinkTable& links_;
  Store& store_;
  CarrierMaker make_carrier_;
  std::vector<Visit*> under_way_;  // oldest first, so that a seed replays in every build
  bool stopping_ = false;
};

}  // namespace covey
