#include "store/objects/quotas/size_book.h"

#include <algorithm>

#include "gossip/ring/topology.h"

namespace covey {
namespace {

using namespace std::chrono_literals;
constexpr Duration kLookWithin = 3s;
constexpr Duration kEvery = 3s;    // while somebody needs it
constexpr Duration kSeldom = 15s;  // for metrics and problems
constexpr Duration kSeldomAtDistance = 5min;
constexpr int kShareOfTime = 20;  // with very many buckets: at most a twentieth is spent on it
constexpr int kOutdated = 3;      // times `every`
constexpr Duration kWhetherDue = 1s;

template <class Map, class Key>
Usage found_in(const Map& map, const Key& key) {
  auto one = map.find(key);
  return one == map.end() ? Usage() : one->second;
}

}  // namespace

Usage Sizes::of(const BucketId& bucket) const { return found_in(holds, bucket); }
Usage Sizes::of_user(const std::string& user) const { return found_in(users, user); }

bool Sizes::exact(const BucketState& bucket) const {
  for (uint32_t shard = 0; shard < bucket.space.shards; ++shard) {
    const PartitionId partition = shard_partition(bucket.id, shard, bucket.space.partitions);
    for (const auto* missing : {&silent, &behind})
      if (std::binary_search(missing->begin(), missing->end(), partition)) return false;
  }
  return true;
}

Duration SizeBook::every() const { return std::max<Duration>(kEvery, kShareOfTime * took_); }

bool SizeBook::is_cheap_to_renew() const { return clock_.now() - tried_ > kShareOfTime * took_; }

bool SizeBook::outdated() const {
  return ended_ == 0 || clock_.now() - tried_ > kOutdated * every();
}

Job SizeBook::job() {
  Job job;
  job.name = "size-book";
  job.pass = [this](Scope&) { return outcome_of(fresh(clock_.after(2 * kLookWithin))); };
  job.pause = [] { return kWhetherDue; };
  job.due = [this] {
    const Duration seldom = asks_distant && asks_distant() ? kSeldomAtDistance : kSeldom;
    const Duration pause = clock_.now() < needed_until_ ? every() : std::max(seldom, every());
    // The last look ended just after a beat, so a whole pause would always be a beat too long.
    return ended_ == 0 || clock_.now() - tried_ >= pause - kWhetherDue / 2;
  };
  return job;
}

Task<Result<SizesRef>> SizeBook::fresh(TimePoint deadline) {
  const uint64_t wanted = begun_ + 1;
  while (ended_ < wanted) {
    if (begun_ == ended_) {
      co_await look();
      continue;
    }
    std::shared_ptr<Event> over = over_;
    bool in_time = co_await over->wait_until(clock_, deadline);
    if (!in_time)
      co_return fail(ErrorCode::kUnavailable,
                     "timed out waiting for the nodes to report bucket sizes");
  }
  if (!failure_) co_return fail(failure_.code(), failure_.error().message);
  co_return latest_;
}

Task<void> SizeBook::look() {
  const uint64_t number = ++begun_;
  std::shared_ptr<Event> over = over_ = std::make_shared<Event>();
  const TimePoint began = clock_.now();
  Result<Sizes> found = co_await look_(clock_.after(kLookWithin));
  tried_ = clock_.now();
  if (found && found->silent.empty()) took_ = tried_ - began;  // else it was spent waiting
  ended_ = number;
  failure_ = found ? Status() : Status(std::unexpected<Error>(found.error()));
  if (found) {
    found->look = number, found->at = clock_.wall_now();
    for (const BucketRef& bucket : found->buckets)
      found->users[bucket->owner] += found->of(bucket->id);
    latest_ = std::make_shared<const Sizes>(std::move(*found));
  }
  over->set();
}

}  // namespace covey
