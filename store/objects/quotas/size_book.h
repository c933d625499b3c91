// SizeBook: what all buckets hold, as the nodes told this one a moment ago. Commands, /metrics,
// the list of problems and quotas look there, and nobody else asks the nodes.
//
// Loop thread only.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/event.h"
#include "base/async/jobs.h"
#include "store/objects/model/bucket_state.h"
#include "store/register/registers.h"

namespace covey {

// One look at all buckets.
struct Sizes {
  std::vector<BucketRef> buckets;   // by name
  std::map<BucketId, Usage> holds;  // those that hold anything
  // Partitions whose rows are not in the counts, and those whose last ones may be missing. Sorted.
  std::vector<PartitionId> silent, behind;
  // Filled in by the book:
  uint64_t look = 0;                   // its number; 1 is the first
  WallTime at;                         // when it ended
  std::map<std::string, Usage> users;  // of all buckets that they own

  Usage of(const BucketId& bucket) const;
  Usage of_user(const std::string& user) const;
  // Whether that is all it holds: nobody was missing.
  bool exact(const BucketState& bucket) const;
};
using SizesRef = std::shared_ptr<const Sizes>;

class SizeBook {
 public:
  // Asks the nodes.
  using Look = std::function<Task<Result<Sizes>>(TimePoint deadline)>;
  // `clock` outlives it.
  SizeBook(Clock& clock, Look look) : clock_(clock), look_(std::move(look)) {}

  // The last look; nullptr: there was none yet.
  const SizesRef& latest() const { return latest_; }
  // One that began after the call. Who asks while one is under way waits for the next, together
  // with all others. Errors: kUnavailable, or what the look said.
  Task<Result<SizesRef>> fresh(TimePoint deadline);
  // Looks that have begun so far.
  uint64_t begun() const { return begun_; }

  // Somebody decides by latest(): for a minute it is at most some seconds old.
  void need() { needed_until_ = clock_.after(kNeededFor); }
  // It is older than that, and was not tried since.
  bool outdated() const;
  // Whether another look now would stay within the share of time that looks may take.
  bool is_cheap_to_renew() const;
  // Whether a look asks distant sites. It is then made seldom unless it is needed. May be empty.
  std::function<bool()> asks_distant;
  Job job();

 private:
  static constexpr Duration kNeededFor = std::chrono::minutes(1);
  Duration every() const;
  Task<void> look();

  Clock& clock_;
  Look look_;
  SizesRef latest_;
  Status failure_;  // of the last look
  uint64_t begun_ = 0, ended_ = 0;
  std::shared_ptr<Event> over_;  // set at the end of the look under way
  TimePoint tried_;              // when the last one ended
  TimePoint needed_until_;
  Duration took_{0};
};

}  // namespace covey
