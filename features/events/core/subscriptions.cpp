#include "features/events/core/subscriptions.h"

#include <algorithm>

#include "base/async/together.h"
#include "features/events/core/tables.h"
#include "proto/link.pb.h"
#include "proto/protocol.h"
#include "store/objects/buckets/step.h"

namespace covey {
namespace {

constexpr Duration kSubscriptionsEvery = std::chrono::seconds(30);
constexpr Duration kWatchRenewedEvery = std::chrono::minutes(5);
constexpr int kFollowTriesMax = 4;

bool must_follow(const rows::EventStreamRow& now, const rows::EventStreamRow& wanted) {
  return now.generation() < wanted.generation() &&
         (!now.subscribers().empty() || !wanted.subscribers().empty());
}

// A link goes by the bucket's own rules. Its subscriber only needs their prefixes.
void add_links(const BucketState& bucket, rows::EventStreamRow& row) {
  rows::LinkRules rules;
  const auto stored = bucket.settings.find(kReplicationSetting);
  if (stored == bucket.settings.end() || !rules.ParseFromString(stored->second)) return;
  std::map<std::string, rows::Subscriber> by_link;
  for (const rows::LinkRules::Rule& rule : rules.rules()) {
    if (rule.disabled()) continue;
    rows::Subscriber& one = by_link[rule.link()];
    one.set_name(kLinkSubscriber + rule.link());
    one.set_wanted_walk(std::max(one.wanted_walk(), rule.walk()));
    rows::EventRules::Rule& filter = *one.mutable_rules()->add_rules();
    filter.set_names(UINT32_MAX), filter.set_prefix(rule.prefix());
  }
  for (auto& [link, one] : by_link) *row.add_subscribers() = std::move(one);
}

}  // namespace

std::set<PartitionId> partitions_of(const BucketState& bucket) {
  std::set<PartitionId> all;
  for (uint32_t shard = 0; shard < bucket.space.shards; ++shard)
    all.insert(shard_partition(bucket.id, shard, bucket.space.partitions));
  return all;
}

rows::EventStreamRow Subscriptions::wanted_row(const BucketState& bucket) const {
  rows::EventStreamRow row;
  row.set_generation(bucket.generation), row.set_bucket(bucket.name), row.set_owner(bucket.owner);
  std::map<std::string, rows::EventRules> by_target;
  const rows::EventRules rules = event_rules(bucket);
  for (rows::EventRules::Rule rule : rules.rules()) {
    rows::EventRules& of_target = by_target[rule.target()];
    rule.clear_target(), rule.clear_element(), rule.clear_arn(), rule.clear_events();
    *of_target.add_rules() = std::move(rule);
  }
  for (auto& [target, its_rules] : by_target) {
    rows::Subscriber& one = *row.add_subscribers();
    one.set_name(target);
    *one.mutable_rules() = std::move(its_rules);
  }
  add_links(bucket, row);
  if (const WallTime now = runtime_.clock.wall_now(); now < bucket.watched_until) {
    rows::Subscriber& watchers = *row.add_subscribers();
    watchers.set_until_ms(bucket.watched_until.ms), watchers.set_mark_ms(now.ms);
  }
  return row;
}

Task<Status> Subscriptions::follow(BucketRef bucket, TimePoint deadline) {
  if (topology_.layout()->level < kEventsLevel || bucket->space.available) co_return Status();
  const rows::EventStreamRow wanted = wanted_row(*bucket);
  std::vector<Task<Status>> asked;
  for (PartitionId partition : partitions_of(*bucket))
    asked.push_back(follow_in({partition, bucket->id}, wanted, deadline));
  co_return co_await together(std::move(asked));
}

// The same mutation twice does no harm, so one of unknown outcome is sent again.
Task<Status> Subscriptions::follow_in(StreamName stream, rows::EventStreamRow wanted,
                                      TimePoint deadline) {
  for (int tries = 1;; ++tries) {
    CO_TRY(ReadResult stored,
           co_await registers_.read(stream.key(), false, Fence{}, step(runtime_.clock, deadline)));
    CO_TRY(rows::EventStreamRow now, parse_stream(stored.row.value_or("")));
    if (!must_follow(now, wanted)) co_return Status();
    // The change of the bucket may have stopped before its fence. A gateway with older settings
    // could then remove a version that the link has sent, and leave no grave to replicate.
    if (std::ranges::any_of(wanted.subscribers(), is_link, &rows::Subscriber::name)) {
      CO_TRY_STATUS(co_await registers_.fence(
          stream.partition, {stream.bucket, wanted.generation()}, step(runtime_.clock, deadline)));
    }
    Mutation mutation = stream_mutation(runtime_.rng, rows::StreamMutation::FOLLOW, wanted);
    auto done = co_await registers_.mutate(stream.key(), std::move(mutation),
                                           step(runtime_.clock, deadline));
    if (done || done.is(ErrorCode::kPreconditionFailed)) co_return Status();
    const bool again = done.is(ErrorCode::kConflict) || done.is(ErrorCode::kUnknownOutcome);
    if (!again || tries == kFollowTriesMax)
      co_return std::unexpected<Error>(std::move(done).error());
  }
}

Task<Result<BucketRef>> Subscriptions::find_same(BucketRef bucket, Freshness freshness,
                                                 TimePoint deadline) {
  CO_TRY(BucketRef now, co_await buckets_.find(bucket->name, deadline, freshness));
  if (now->id != bucket->id) co_return fail(ErrorCode::kNoSuchBucket, "the bucket was deleted");
  co_return now;
}

Task<Result<BucketRef>> Subscriptions::keep_watched(BucketRef bucket, TimePoint deadline) {
  const int64_t needed_ms = runtime_.clock.wall_now().ms + ms_of(kWatchKept);
  CO_TRY(BucketRef now, co_await find_same(bucket, Freshness::kCached, deadline));
  if (now->watched_until.ms >= needed_ms) co_return now;
  CO_TRY(now, co_await find_same(bucket, Freshness::kNow, deadline));
  if (now->watched_until.ms < needed_ms) {
    std::optional<std::string> until = std::to_string(needed_ms + ms_of(kWatchRenewedEvery));
    CO_TRY(now, co_await buckets_.set(bucket->name, kWatchedSetting, std::move(until), deadline));
    if (now->id != bucket->id) co_return fail(ErrorCode::kNoSuchBucket, "the bucket was deleted");
  }
  CO_TRY_STATUS(co_await follow(now, deadline));
  co_return now;
}

Job Subscriptions::job() {
  Job job;
  job.name = "subscriptions";
  job.pass = [this](Scope& scope) { return pass(scope); };
  job.pause = every(kSubscriptionsEvery);
  job.first_after = kSubscriptionsEvery;
  // A pass lists all buckets. A cluster that uses no events is spared that.
  job.due = [this] { return topology_.layout()->level >= kEventsLevel && !teller_.idle(); };
  return job;
}

Task<Status> Subscriptions::pass(Scope& scope) {
  auto soon = [this] { return runtime_.clock.after(kStepTimeout); };
  std::multimap<std::string, StreamName> told = teller_.told();
  CO_TRY(std::vector<BucketRef> all,
         co_await buckets_.all(runtime_.clock.after(kSubscriptionsEvery)));
  Status worst;
  for (const BucketRef& bucket : all) {
    const size_t before = told.size();
    auto [one, end] = told.equal_range(bucket->name);
    while (one != end) one = one->second.bucket == bucket->id ? told.erase(one) : std::next(one);
    const bool watched = runtime_.clock.wall_now() < bucket->watched_until;
    if (told.size() == before && !bucket->notifies && !bucket->replicates && !watched) continue;
    const rows::EventStreamRow wanted = wanted_row(*bucket);
    for (PartitionId partition : partitions_of(*bucket)) {
      const StreamName stream{partition, bucket->id};
      if (scope.stop_requested() || !registers_.streams().first(partition)) continue;
      CO_TRY(Registers::LocalState local, co_await registers_.replica().kv().read(
                                              [&] { return registers_.local(stream.key()); }));
      CO_TRY(rows::EventStreamRow now, parse_stream(local.row.value_or("")));
      if (!must_follow(now, wanted)) continue;
      Status followed = co_await follow_in(stream, wanted, soon());
      if (!followed) worst = std::move(followed);
    }
  }
  // The list of all buckets has a limit, so it does not prove that a bucket has gone.
  for (const auto& [name, stream] : told) {
    if (scope.stop_requested()) break;
    auto found = co_await buckets_.find(name, soon(), Freshness::kNow);
    if (found.is(ErrorCode::kNoSuchBucket) || (found && (*found)->id != stream.bucket))
      teller_.bucket_deleted(stream);
  }
  co_return worst;
}

}  // namespace covey
