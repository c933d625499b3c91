#include "features/replication/core/sender.h"

#include <algorithm>

#include "base/core/log.h"
#include "store/objects/buckets/step.h"

namespace covey {
namespace {

constexpr size_t kLoadsAtOnce = 6;
constexpr Duration kLookAtLinkEvery = std::chrono::seconds(1);
constexpr Duration kCarrierIdleAfter = std::chrono::minutes(5);  // then its connections go
// A line fails after a minute without progress. So a probe that takes longer has a large body, and
// gets through.
constexpr Duration kProbeAloneFor = std::chrono::seconds(90);
constexpr Duration kForgetEndedEvery = std::chrono::minutes(10);
constexpr Duration kLookAtKeysEvery = std::chrono::milliseconds(50);

}  // namespace

Task<void> Sender::run() {
  Clock& clock = runtime_.clock;
  while (!stopping_) {
    co_await runtime_.loop.yield();  // who woke it may be in the middle of something
    woken_.reset();
    follow_link();
    start_sends();
    if (clock.now() - forgotten_at_ > kForgetEndedEvery) forget_ended();
    if (!stopping_) co_await woken_.wait_until(clock, clock.after(kLookAtLinkEvery));
  }
  co_await sends_.join();
  carrier_.reset();
}

void Sender::stop() {
  stopping_ = true, open_ = false;
  throttle_.set_open(false);
  if (carrier_) carrier_->interrupt();
  woken_.set();
}

const std::shared_ptr<Lane>& Sender::lane(const StreamName& stream) {
  std::shared_ptr<Lane>& known = lanes_[stream];
  if (!known) known = std::make_shared<Lane>(deps_.lanes, stream, name_);
  return known;
}

Sender::OfBucket& Sender::of_bucket(const std::string& name) {
  return buckets_.try_emplace(name, OfBucket{Breaker(runtime_)}).first->second;
}

void Sender::forget_ended() {
  forgotten_at_ = runtime_.clock.now();
  std::erase_if(
      lanes_, [](const auto& one) { return one.second.use_count() == 1 && !one.second->alive(); });
  std::set<std::string> sent;
  for (const auto& [stream, one] : lanes_)
    if (const StreamWorker* worker = deps_.lanes.teller.find(stream))
      sent.insert(worker->row().bucket());
  std::erase_if(buckets_, [&sent](const auto& one) { return !sent.contains(one.first); });
}

void Sender::ready(const StreamName& stream) {
  if (ready_.insert(stream).second) woken_.set();
}

void Sender::retry() {
  for (auto& [name, bucket] : buckets_) bucket.breaker.probe_now();
  for (const auto& [stream, one] : lanes_) one->retry(), ready_.insert(stream);
  woken_.set();
}

void Sender::forget() {
  for (const auto& [stream, one] : lanes_) one->forget();
}

void Sender::follow_link() {
  LinkRef now = deps_.links.find(name_);
  const bool idle = under_way_ == 0 && runtime_.clock.now() - last_sent_ > kCarrierIdleAfter;
  if (now != link_)
    for (auto& [name, bucket] : buckets_) bucket.breaker.probe_now();
  if (carrier_ && (now != link_ || idle)) std::exchange(carrier_, nullptr)->interrupt();
  if (now != link_) left_out_.clear();
  link_ = std::move(now);
  open_ = link_ && !link_->paused() && !stopping_;
  if (open_ && link_->from_minute() != link_->until_minute()) {
    const auto& minute_of = deps_.lanes.settings.minute_of_day;
    const WallTime wall = runtime_.clock.wall_now();
    open_ = within_hours(*link_, minute_of ? minute_of(wall) : local_minute(wall));
  }
  const uint64_t rate = link_ ? link_->bytes_per_second() : 0;
  throttle_.set_rate(rate == 0 ? 0 : std::max<uint64_t>(rate / sharing_, 1));
  throttle_.set_open(open_);
}

// An event stream that has to wait is announced again each second.
void Sender::start_sends() {
  while (open_ && !ready_.empty() && under_way_ < kLoadsAtOnce) {
    const auto next = ready_.upper_bound(last_);
    const StreamName stream = last_ = next == ready_.end() ? *ready_.begin() : *next;
    const StreamWorker* worker = deps_.lanes.teller.find(stream);
    OfBucket* bucket = worker ? &of_bucket(worker->row().bucket()) : nullptr;
    const bool probes = bucket && bucket->breaker.is_open();
    if (!bucket || (probes && runtime_.clock.now() <
                                  std::max(bucket->breaker.not_before(), bucket->probed_until))) {
      ready_.erase(stream);
      continue;
    }
    if (!carrier_)
      carrier_ = deps_.make_carrier(
          link_, {runtime_, deps_.store, throttle_, deps_.lanes.settings.piece_bytes});
    last_sent_ = runtime_.clock.now();
    std::optional<Load> load = lane(stream)->next(*link_, probes ? 1 : carrier_->batch_max());
    if (!load) {
      ready_.erase(stream);
      continue;
    }
    if (probes && !load->things.empty())
      bucket->probed_until = runtime_.clock.after(kProbeAloneFor);
    ++under_way_;
    sends_.spawn(send(stream, lane(stream), std::move(*load)));
  }
}

Task<void> Sender::send(StreamName stream, std::shared_ptr<Lane> lane, Load load) {
  if (load.things.empty()) {
    co_await lane->fetch(load.from, link_);
  } else {
    const std::shared_ptr<Carrier> carrier = carrier_;
    const std::string name = load.bucket;
    const uint64_t failures = of_bucket(name).breaker.failures();
    const std::vector<Carried> results = co_await carry(stream, carrier, load);
    count(load, results);
    if (auto left_out = carrier->left_out(); carrier == carrier_ && !left_out.empty())
      left_out_ = std::move(left_out);
    const bool works = lane->carried(std::move(load), results);
    const auto worst = std::max_element(
        results.begin(), results.end(),
        [](const Carried& a, const Carried& b) { return a.outcome.kind < b.outcome.kind; });
    OfBucket& bucket = of_bucket(name);
    // Loads that were under way together count as one try, and an interrupted one as none.
    if (failures == bucket.breaker.failures()) bucket.probed_until = TimePoint();
    if (failures == bucket.breaker.failures() && carrier == carrier_ && open_) {
      if (works) bucket.breaker.worked();
      if (!works) bucket.breaker.failed(worst->outcome.said);
      if (!works)
        log_debug("link {} failed to send changes from bucket {}: {}", name_, name,
                  worst->outcome.said);
    }
  }
  co_await runtime_.loop.yield();  // a load that ends at once must not hold up the loop
  --under_way_;
  ready_.insert(stream);
  woken_.set();
}

// The rules have to be at least as new as the changes.
Task<Result<BucketRef>> Sender::bucket_of(StreamName stream, const Load& load) {
  Buckets& buckets = deps_.store.buckets();
  const TimePoint deadline = runtime_.clock.after(2 * kStepTimeout);
  Result<BucketRef> cached = co_await buckets.find(load.bucket, deadline);
  if (cached && (*cached)->id == stream.bucket && (*cached)->generation >= load.generation)
    co_return cached;
  CO_TRY(BucketRef now, co_await buckets.find(load.bucket, deadline, Freshness::kNow));
  if (now->id != stream.bucket) co_return fail(ErrorCode::kNoSuchBucket, "the bucket was deleted");
  if (now->generation < load.generation)
    co_return fail(ErrorCode::kUnavailable, "cannot read the bucket's latest settings");
  co_return now;
}

Task<std::vector<Carried>> Sender::carry(StreamName stream, std::shared_ptr<Carrier> carrier,
                                         const Load& load) {
  std::vector<Carried> results(load.things.size(), Carried{{SendOutcome::Kind::kTaken, {}}});
  const Result<BucketRef> bucket = co_await bucket_of(stream, load);
  if (!bucket && !bucket.is(ErrorCode::kNoSuchBucket))
    results.assign(results.size(),
                   {{SendOutcome::Kind::kAway, "local cluster: " + bucket.error().message}});
  if (!bucket) co_return results;
  Destination to(link_rules(**bucket), name_);
  if (to.empty()) co_return results;
  std::set<BusyKey> keys;
  std::vector<Changed> things;
  for (const Waiting& one : load.things)
    keys.emplace(stream.bucket, one.thing.key), things.push_back(one.thing);
  // The shortcut, the outbox and the walk may each have the same key.
  auto is_busy = [this](const BusyKey& key) { return busy_keys_.contains(key); };
  while (std::any_of(keys.begin(), keys.end(), is_busy))
    co_await runtime_.clock.sleep(kLookAtKeysEvery);
  busy_keys_.insert(keys.begin(), keys.end());
  results = co_await carrier->carry(*bucket, std::move(to), std::move(things));
  for (const BusyKey& key : keys) busy_keys_.erase(key);
  CHECK(results.size() == load.things.size());
  co_return results;
}

void Sender::count(const Load& load, const std::vector<Carried>& results) {
  OfBucket& counts = of_bucket(load.bucket);
  for (size_t i = 0; i < results.size(); ++i) {
    if (results[i].sent) ++counts.sent, counts.sent_bytes += load.things[i].bytes;
    if (results[i].outcome.kind == SendOutcome::Kind::kRefused) ++counts.refused;
    if (load.from == Load::From::kWalk && results[i].outcome.kind != SendOutcome::Kind::kAway)
      ++counts.walked;
  }
}

void Sender::report(rows::LinkReport& report, const StreamName& stream, uint64_t backlog) {
  lane(stream)->report(report, backlog);
}

void Sender::report(rows::LinkReport& report) const {
  const auto known = buckets_.find(report.bucket());
  if (known == buckets_.end()) return;
  const OfBucket& bucket = known->second;
  report.set_sent(bucket.sent), report.set_sent_bytes(bucket.sent_bytes);
  report.set_walked(bucket.walked), report.set_failures(bucket.breaker.failures() + bucket.refused);
  report.mutable_left_out()->Assign(left_out_.begin(), left_out_.end());
  const bool has_work = report.waiting() + report.walking() + report.failed() > 0;
  if (!bucket.breaker.is_open() || !has_work || !report.error().empty()) return;
  report.set_error(bucket.breaker.error());
  report.set_failing_since_ms(bucket.breaker.failing_since().ms);
}

}  // namespace covey
