#include "features/replication/core/visits.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>

#include "features/replication/core/wire.h"
#include "proto/protocol.h"
#include "store/objects/model/storage_class.h"
#include "store/objects/versions/order.h"

namespace covey {
namespace {

constexpr size_t kVisitsMax = 32;
constexpr size_t kReachedMax = 256;
// Each cluster on the way waits a little less than the one that asked it.
constexpr Duration kReachStep = std::chrono::milliseconds(750);

using Rule = rows::LinkRules::Rule;

template <class... Args>
std::unexpected<Error> bad_link(fmt::format_string<Args...> format, Args&&... args) {
  return fail(ErrorCode::kInvalid, fmt::format(format, std::forward<Args>(args)...));
}

// Link -> bucket there, of the enabled rules.
std::map<std::string, std::string> destinations_of(const rows::LinkRules& rules) {
  std::map<std::string, std::string> all;
  for (const Rule& rule : rules.rules())
    if (!rule.disabled()) all.emplace(rule.link(), rule.bucket());
  return all;
}

// What decides which versions go where.
std::string gist_of(Rule rule, bool with_choices) {
  rule.clear_id(), rule.clear_shown(), rule.clear_since_ms(), rule.clear_walk();
  rule.clear_storage_class();
  if (with_choices) return rule.SerializeAsString();
  rule.clear_priority(), rule.clear_existing(), rule.clear_markers(), rule.clear_removals();
  rule.clear_replicas(), rule.clear_disabled();
  return rule.SerializeAsString();
}

// A rule that stays keeps its date, and starts no walk. Every other rule starts one, also without
// `existing`: what is written before the event streams follow the rule has no change row.
void date_rules(rows::LinkRules& rules, const rows::LinkRules& before, const BucketState& bucket,
                std::string_view walk, WallTime now) {
  uint64_t next_walk = bucket.generation + 1;
  std::map<std::string, const Rule*> same, alike;
  for (const Rule& old : before.rules()) {
    next_walk = std::max(next_walk, old.walk() + 1);
    same[gist_of(old, true)] = alike[gist_of(old, false)] = &old;
  }
  for (Rule& rule : *rules.mutable_rules()) {
    const Rule *stays = same[gist_of(rule, true)], *older = alike[gist_of(rule, false)];
    rule.set_since_ms(older ? older->since_ms() : now.ms);
    rule.set_walk(stays ? stays->walk() : 0);
    if (!stays || rule.link() == walk) rule.set_walk(next_walk);
  }
}

Status check_rules(const rows::LinkRules& rules) {
  if (static_cast<size_t>(rules.rules_size()) > kLinkRulesMax)
    return fail(ErrorCode::kTooLarge,
                fmt::format("a bucket can have at most {} replication rules", kLinkRulesMax));
  std::map<std::string, std::string> there;
  for (const Rule& rule : rules.rules()) {
    if (rule.bucket().empty()) return bad_link("a rule does not specify a destination bucket");
    if (there.emplace(rule.link(), rule.bucket()).first->second != rule.bucket())
      return bad_link(
          "the rules specify two destination buckets for link {}; add a second link for one of "
          "them",
          rule.link());
    if (!rule.storage_class().empty() && !is_storage_class(rule.storage_class()))
      return bad_link("no such storage class: {}", rule.storage_class());
  }
  return {};
}

Status check_marks(const BucketState& bucket, const std::string& link, const std::string& there,
                   const rows::LinkAnswer& hello) {
  const std::string_view own = bucket.id.view();
  if (hello.bucket_id() == own)
    return bad_link(
        "destination bucket {} on link {} is the source bucket itself or was cloned from the same "
        "disks; replicate to a new bucket",
        there, link);
  std::vector<rows::LinkedBucket> all(hello.reached().begin(), hello.reached().end());
  all.emplace_back().set_id(hello.bucket_id());
  for (const rows::LinkedBucket& one : all) {
    if (one.id() == own)
      return bad_link(
          "link {} would create a replication loop: destination bucket {} already replicates back "
          "to {} through another bucket. Remove one of those links first",
          link, there, bucket.name);
    if (mark_of(BucketId::from_bytes(one.id()).value_or(BucketId{})) == mark_of(bucket.id))
      return bad_link(
          "the version IDs of bucket {} would collide with those of a bucket reached through link "
          "{}; delete and recreate whichever bucket is empty",
          bucket.name, link);
  }
  return {};
}

}  // namespace

// A carrier that ends at a deadline.
class Visits::Visit {
 public:
  Visit(Visits& visits, LinkRef link, TimePoint deadline)
      : visits_(visits),
        throttle_(visits.runtime_),
        carrier_(
            visits.make_carrier_(std::move(link), {visits.runtime_, visits.store_, throttle_})),
        late_(visits.runtime_.clock.schedule(deadline, [this] { timed_out_ = true, end(); })) {
    visits_.under_way_.push_back(this);
  }
  ~Visit() {
    visits_.runtime_.clock.cancel(late_);
    std::erase(visits_.under_way_, this);
  }
  Visit(const Visit&) = delete;
  Visit& operator=(const Visit&) = delete;

  Carrier* operator->() { return carrier_.get(); }
  void end() { carrier_->interrupt(); }
  template <class T>
  Result<T> explained(Result<T> result) const {
    if (result || !timed_out_) return result;
    return fail(ErrorCode::kUnavailable, "timed out waiting for the destination");
  }

 private:
  Visits& visits_;
  Throttle throttle_;
  std::unique_ptr<Carrier> carrier_;
  bool timed_out_ = false;
  TimerId late_;
};

void Visits::stop() {
  stopping_ = true;
  for (Visit* visit : std::vector<Visit*>(under_way_))
    if (std::ranges::count(under_way_, visit) > 0) visit->end();
}

Status Visits::admit() const {
  if (stopping_) return fail(ErrorCode::kUnavailable, "this node is shutting down");
  if (under_way_.size() < kVisitsMax) return {};
  return fail(ErrorCode::kOverloaded, "too many requests to remote stores are in progress");
}

Task<Result<Greeting>> Visits::greet(LinkRef link, std::string bucket,
                                     std::vector<std::string> path, TimePoint deadline) {
  CO_TRY_STATUS(admit());
  Visit visit(*this, std::move(link), deadline);
  Result<Greeting> greeting = co_await visit->greet(std::move(bucket), std::move(path));
  co_await runtime_.loop.yield();  // the carrier may be in the middle of its interrupt()
  co_return visit.explained(std::move(greeting));
}

Task<Result<CheckPage>> Visits::check(BucketRef bucket, std::string link, std::string from,
                                      TimePoint deadline) {
  CO_TRY_STATUS(admit());
  Destination to(link_rules(*bucket), link);
  LinkRef known = links_.find(link);
  if (!known || to.empty())
    co_return fail(ErrorCode::kNotFound,
                   fmt::format("bucket {} is not replicated over link {}", bucket->name, link));
  Visit visit(*this, std::move(known), deadline);
  Result<CheckPage> page = co_await visit->check(std::move(bucket), std::move(to), std::move(from));
  co_await runtime_.loop.yield();
  co_return visit.explained(std::move(page));
}

// ---- new rules

Task<Result<LinkRef>> Visits::usable_link(BucketRef bucket, std::string name, TimePoint deadline) {
  auto usable = [&] {
    const LinkRef link = links_.find(name);
    return link && may_link(*link, bucket->owner) ? link : nullptr;
  };
  if (!usable()) {
    CO_TRY_STATUS(co_await links_.confirm(deadline));
  }
  // One answer for both, so that users do not learn the names of other users' links.
  if (!usable())
    co_return bad_link(
        "link {} does not exist, or the bucket owner is not allowed to use it; see `covey link "
        "add`",
        name);
  co_return usable();
}

Task<Status> Visits::check_other_side(BucketRef bucket, LinkRef link, std::string there,
                                      TimePoint deadline) {
  std::vector<std::string> path;
  path.emplace_back(bucket->id.view());
  const Result<Greeting> greeting = co_await greet(link, there, std::move(path), deadline);
  if (!greeting)
    co_return bad_link("destination bucket {} on link {}: {}", there, link->name(),
                       greeting.error().message);
  if (link->plain()) co_return Status();
  if (!greeting->hello.versions())
    co_return bad_link("destination bucket {} on link {} must have versioning enabled", there,
                       link->name());
  if (bucket->lock.enabled && !greeting->hello.lock())
    co_return bad_link(
        "bucket {} uses object lock, so destination bucket {} on link {} must also have object "
        "lock enabled",
        bucket->name, there, link->name());
  co_return check_marks(*bucket, link->name(), there, greeting->hello);
}

Task<Result<std::string>> Visits::prepare(BucketRef bucket, rows::LinkRules rules, std::string walk,
                                          TimePoint deadline) {
  if (topology_.layout()->level < kLinkLevel)
    co_return fail(
        ErrorCode::kNotImplemented,
        "Some nodes are running a release that does not support replication links. Upgrade them.");
  if (bucket->space.available)
    co_return fail(ErrorCode::kNotImplemented,
                   "A bucket with `available` consistency cannot be replicated.");
  CO_TRY_STATUS(check_rules(rules));
  const rows::LinkRules before = link_rules(*bucket);
  const std::map<std::string, std::string> known = destinations_of(before);
  const std::map<std::string, std::string> wanted = destinations_of(rules);
  for (const auto& [name, there] : wanted) {
    // What stands is not asked again, so that rules can change while a line is down.
    if (const auto old = known.find(name); old != known.end() && old->second == there) continue;
    CO_TRY(LinkRef link, co_await usable_link(bucket, name, deadline));
    if (!link->plain() && bucket->versioning != Versioning::kEnabled)
      co_return bad_link("versioning must first be enabled on bucket {}", bucket->name);
    CO_TRY_STATUS(co_await check_other_side(bucket, std::move(link), there, deadline));
  }
  date_rules(rules, before, *bucket, walk, runtime_.clock.wall_now());
  std::string stored = rules.SerializeAsString();
  if (stored.size() > kLinkRulesBytesMax)
    co_return fail(ErrorCode::kTooLarge,
                   fmt::format("the rules exceed the size limit of {} bytes; use fewer rules",
                               kLinkRulesBytesMax));
  co_return stored;
}

// ---- rings

Task<std::vector<rows::LinkedBucket>> Visits::reach(BucketRef bucket,
                                                    std::vector<std::string> path) {
  std::vector<rows::LinkedBucket> reached;
  path.emplace_back(bucket->id.view());
  Scope greetings;
  for (const auto& [name, there] : destinations_of(link_rules(*bucket)))
    if (LinkRef link = links_.find(name); link && !link->plain())
      greetings.spawn(reach_over(std::move(link), there, path, reached));
  co_await greetings.join();
  co_return reached;
}

Task<void> Visits::reach_over(LinkRef link, std::string there, std::vector<std::string> path,
                              std::vector<rows::LinkedBucket>& reached) {
  const std::string asker = path[path.size() - 2];
  const auto steps_left = static_cast<int>(kLinkPathMax + 1 - path.size());
  const Result<Greeting> greeting = co_await greet(std::move(link), there, std::move(path),
                                                   runtime_.clock.after(kReachStep * steps_left));
  if (!greeting || greeting->hello.bucket_id() == asker) co_return;
  reached.emplace_back().set_id(greeting->hello.bucket_id());
  for (const rows::LinkedBucket& one : greeting->hello.reached())
    if (reached.size() < kReachedMax) reached.push_back(one);
}

}  // namespace covey
