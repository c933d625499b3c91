// Sender: sends the event streams that this node holds over one link. The event streams take turns.
// While a bucket does not get through, single things of it probe the link, with growing pauses.
// Each bucket has its own breaker, because the other side may refuse one bucket only.
//
// Loop thread only.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "features/events/core/breaker.h"
#include "features/replication/core/lane.h"

namespace covey {

class Sender {
 public:
  struct Deps {
    Lane::Deps lanes;
    const LinkTable& links;
    Store& store;
    CarrierMaker make_carrier;
  };
  // Everything in `deps` outlives it.
  Sender(const Deps& deps, std::string link)
      : deps_(deps), runtime_(deps.lanes.runtime), name_(std::move(link)), throttle_(runtime_) {}

  // Completes after stop(), when nothing is under way.
  Task<void> run();
  void stop();
  // The event stream may have something to send.
  void ready(const StreamName& stream);
  void retry();
  void forget();

  bool busy() const { return under_way_ > 0; }
  // So many nodes share the link's bandwidth.
  void share_with(size_t nodes) { sharing_ = std::max<size_t>(nodes, 1); }

  // Adds the figures of an event stream, ...
  void report(rows::LinkReport& report, const StreamName& stream, uint64_t backlog);
  // ... and then those of the report's bucket on this node.
  void report(rows::LinkReport& report) const;

 private:
  struct OfBucket {
    Breaker breaker;
    TimePoint probed_until;  // a probe is under way
    uint64_t sent = 0, sent_bytes = 0, walked = 0, refused = 0;
  };
  using BusyKey = std::pair<BucketId, std::string>;

  const std::shared_ptr<Lane>& lane(const StreamName& stream);
  OfBucket& of_bucket(const std::string& name);
  void forget_ended();
  void follow_link();
  void start_sends();
  Task<void> send(StreamName stream, std::shared_ptr<Lane> lane, Load load);
  Task<std::vector<Carried>> carry(StreamName stream, std::shared_ptr<Carrier> carrier,
                                   const Load& load);
  Task<Result<BucketRef>> bucket_of(StreamName stream, const Load& load);
  void count(const Load& load, const std::vector<Carried>& results);

  const Deps& deps_;
  Runtime runtime_;
  const std::string name_;
  Throttle throttle_;
  LinkRef link_;
  std::shared_ptr<Carrier> carrier_;   // null: nothing was sent for a while
  std::vector<std::string> left_out_;  // by this carrier or an earlier one to the same store
  std::map<StreamName, std::shared_ptr<Lane>> lanes_;
  std::set<StreamName> ready_;
  StreamName last_;
  std::set<BusyKey> busy_keys_;
  std::map<std::string, OfBucket> buckets_;  // by name; those with a lane
  Scope sends_;
  Event woken_;
  size_t under_way_ = 0, sharing_ = 1;
  bool open_ = false, stopping_ = false;
  TimePoint last_sent_, forgotten_at_;
};

}  // namespace covey
