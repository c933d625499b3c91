#include "tests/sim/cluster/events_load.h"

#include <algorithm>

#include "features/events/core/tables.h"
#include "tests/sim/cluster/at_rest.h"
#include "tests/sim/cluster/links_load.h"
#include "tests/sim/cluster/versions_load.h"

namespace covey::sim {
namespace {

using namespace std::chrono_literals;

constexpr Duration kEventsDeadline = 10s;
constexpr Duration kToldWithin = 4min;
constexpr size_t kSubscribedSite = 1;
constexpr const char *kPush = "push", *kQueue = "queue", *kCompletes = "completes", *kFlip = "flip",
                     *kWatcher = "watcher";

class SimSink final : public EventSink {
 public:
  SimSink(EventsLoad& load, Incarnation& from, std::string target)
      : load_(load), from_(from), target_(std::move(target)) {}
  size_t batch_max() const override { return 3; }
  size_t sends_max() const override { return 2; }
  Task<std::vector<SendOutcome>> send(std::vector<rows::Event> events) override {
    return load_.receive(from_, target_, std::move(events));
  }
  void interrupt() override {}  // no send takes long

 private:
  EventsLoad& load_;
  Incarnation& from_;
  std::string target_;
};

}  // namespace

EventsLoad::EventsLoad(World& world, VersionsLoad* versions, LinksLoad* links, SimRng rng)
    : world_(world),
      versions_(versions),
      links_(links),
      rng_(rng),
      late_(rng_.chance(0.25)),
      refuses_(rng_.chance(0.4)) {
  buckets_[world.bucket->name].bucket = world.bucket;
  if (versions) buckets_[versions->state()->name].bucket = versions->state();
  if (links)
    buckets_[links->sites()[kSubscribedSite]->name].bucket = links->sites()[kSubscribedSite];
  for (auto& node : world.nodes)
    node->make_sink = [this](Incarnation& from, const rows::TargetRow& target) {
      return std::make_unique<SimSink>(*this, from, target.name());
    };
}

Task<Status> EventsLoad::set_up() {
  At at = world_.pick(rng_);
  for (const char* name : {kPush, kQueue, kCompletes, kFlip}) {
    rows::TargetRow target;
    target.set_name(name), target.set_all_owners(true);
    if (target.name() == kQueue) target.set_kind(rows::TargetRow::QUEUE);
    CO_TRY_STATUS(
        co_await at->events().targets().put(std::move(target), at->clock().after(kEventsDeadline)));
  }
  if (world_.knobs.watched) {
    CO_TRY(Watched now, co_await at->events().watch(world_.bucket, std::nullopt,
                                                    at->clock().after(kEventsDeadline)));
    watched_.push_back(std::move(now));
  }
  for (auto& [name, one] : buckets_) {
    if (late_) break;
    CO_TRY_STATUS(co_await subscribe(at, one, true, false));
    one.since_ns = 0;
  }
  co_return Status();
}

void EventsLoad::start() {
  for (auto& [name, one] : buckets_) scope_.spawn(switch_rules(one));
  for (int i = 0; i < 2; ++i) scope_.spawn(read_queue());
  if (!watched_.empty()) scope_.spawn(watch());
}

void EventsLoad::stop() {
  scope_.request_stop();
  CHECK(world_.loop.run_until([this] { return scope_.running() == 0; }, kToldWithin));
}

Task<bool> EventsLoad::think(Duration most) {
  const Duration pause(static_cast<int64_t>(rng_.below(static_cast<uint64_t>(most.count()))));
  return scope_.sleep(world_.loop, pause + 1ms);
}

// ---- subscribers

Task<Status> EventsLoad::subscribe(At at, Subscribed& to, bool steady, bool flip) {
  rows::EventRules rules;
  for (const std::string target : {kPush, kQueue, kCompletes, kFlip}) {
    if (target == kFlip ? !flip : !steady) continue;
    if (target == kCompletes && to.bucket->name != world_.bucket->name) continue;
    rows::EventRules::Rule& rule = *rules.add_rules();
    rule.set_id(target), rule.set_target(target), rule.set_names(UINT32_MAX);
    if (target == kFlip) rule.set_prefix("d");
    if (target == kCompletes) rule.set_names(bit_of(rows::ChangeRow::COMPLETE));
  }
  std::optional<std::string> setting;
  if (!rules.rules().empty()) setting = rules.SerializeAsString();
  CO_TRY(BucketRef now, co_await at->objects().buckets().set(to.bucket->name, kNotificationSetting,
                                                             std::move(setting),
                                                             at->clock().after(kEventsDeadline)));
  CO_TRY_STATUS(co_await at->events().follow(now, at->clock().after(kEventsDeadline)));
  if (at->dead()) co_return fail(ErrorCode::kUnknownOutcome);
  co_return Status();
}

// One change after the other, so the steady rules stay once they were acknowledged.
Task<void> EventsLoad::switch_rules(Subscribed& to) {
  bool steady = to.since_ns >= 0;
  for (uint64_t left = rng_.below(6); left > 0 || to.since_ns < 0; left -= left > 0 ? 1 : 0) {
    const bool go_on = co_await think(4 * world_.knobs.think_max);
    if (!go_on) break;
    At at = world_.pick(rng_);
    if (!at) continue;
    steady = steady || left < 2 || rng_.chance(0.3);
    const bool flip = rng_.chance(0.5);
    const Status done = co_await subscribe(at, to, steady, flip);
    if (done && steady && to.since_ns < 0) to.since_ns = world_.loop.now().ns;
    world_.trace.line("events: rules of {} at n{}: steady {}, flip {}: {}", to.bucket->name,
                      at->number(), steady, flip, done ? "ok" : to_string(done.error()));
  }
}

void EventsLoad::heard(const std::string& subscriber, rows::Event event, bool taken,
                       EventPush push) {
  const rows::ChangeRow& change = event.change();
  const Rank sent = from_sortable(change.sequencer());
  world_.trace.line("events: {} hears {} {}/{} {} sent {}{}", subscriber,
                    rows::ChangeRow::Name_Name(change.name()), event.bucket(), event.key(),
                    hex_encode(change.version()).substr(0, 8), rank_text(sent),
                    taken ? "" : ", and does not say so");
  EventLog& log = buckets_.at(event.bucket()).logs[subscriber];
  log.heard(std::move(event), taken, world_.loop.now().ns, push);
}

SendOutcome::Kind EventsLoad::answer(bool& arrives) {
  arrives = true;
  if (calm_) return SendOutcome::Kind::kTaken;
  if (rng_.chance(0.02)) away_until_ = world_.loop.after(std::chrono::seconds(rng_.below(120)));
  const uint64_t dice = rng_.below(100);
  arrives = world_.loop.now() >= away_until_ && dice >= 5;
  if (!arrives || dice < 10) return SendOutcome::Kind::kAway;
  if (refuses_ && dice < 20) return SendOutcome::Kind::kFault;
  if (refuses_ && dice < 35) return SendOutcome::Kind::kRefused;
  return SendOutcome::Kind::kTaken;
}

Task<std::vector<SendOutcome>> EventsLoad::receive(Incarnation& from, std::string target,
                                                   std::vector<rows::Event> events) {
  const EventPush push{from.id(), world_.loop.now().ns};
  const uint64_t most_ms = !calm_ && rng_.chance(0.05) ? 5000 : 30;
  co_await world_.loop.sleep(std::chrono::milliseconds(1 + rng_.below(most_ms)));
  std::vector<SendOutcome> outcomes(events.size());
  for (size_t i = 0; i < events.size() && !from.dead(); ++i) {
    bool arrives = false;
    outcomes[i].kind = answer(arrives);
    if (arrives)
      heard(target, std::move(events[i]), outcomes[i].kind == SendOutcome::Kind::kTaken, push);
  }
  co_return outcomes;
}

Task<void> EventsLoad::read_queue() {
  while (true) {
    const bool go_on = co_await think(calm_ ? 1s : 4s);
    if (!go_on) break;
    At at = world_.pick(rng_);
    if (!at) continue;
    const Duration hidden = std::chrono::seconds(1 + rng_.below(25));
    auto messages = co_await at->events().receive(kQueue, 10, hidden, at->clock().now());
    if (!messages || at->dead()) continue;
    for (rows::QueueMessage& one : *messages) {
      const bool deletes = calm_ || rng_.chance(0.7);
      heard(kQueue, std::move(*one.mutable_event()), deletes);
      At through = world_.pick(rng_);
      if (!deletes || !through) continue;
      (void)co_await through->events().finish(kQueue, one.receipt(), std::nullopt,
                                              through->clock().after(kEventsDeadline));
    }
  }
}

// It goes on from the position of its last event, as a client does whose connection broke.
Task<void> EventsLoad::watch() {
  while (!watch_ended_) {
    const bool go_on = co_await think(2s);
    if (!go_on) break;
    At at = world_.pick(rng_);
    if (!at) continue;
    std::vector<Watched> from = watched_;
    auto events = co_await at->events().next(from, at->clock().now());
    watch_ended_ = events.is(ErrorCode::kStale);
    if (!events || at->dead()) continue;
    const size_t read = calm_ ? events->size() : rng_.below(events->size() + 1);
    for (size_t i = 0; i < read; ++i) {
      heard(kWatcher, std::move((*events)[i].event), true);
      watched_[0].position = WatchPosition::parse((*events)[i].position).value();
    }
    if (read == events->size()) watched_ = std::move(from);
  }
}

// ---- in the end

Task<Result<std::set<std::string>>> EventsLoad::list_versions(At at, BucketRef bucket) {
  std::set<std::string> ids;
  ListVersionsRequest request;
  request.bucket = std::move(bucket);
  CO_TRY(ListVersionsResult all, co_await at->objects().list_versions(
                                     std::move(request), at->clock().after(kEventsDeadline)));
  for (const ListedVersion& one : all.versions) ids.insert(one.version_id);
  co_return ids;
}

Task<std::string> EventsLoad::untold() {
  At at = world_.pick(rng_);
  if (!at) co_return "no node serves";
  Events& events = at->events();
  // A clock that is years ahead gives up what was refused a moment ago.
  for (const char* name : {kPush, kQueue, kCompletes, kFlip})
    (void)co_await events.retry(name, at->clock().after(kEventsDeadline));
  std::set<std::string> judged{kPush, kQueue, kCompletes};
  // The recording for watchers ends by the clock or with a full backlog. The watcher must be told.
  const bool may_end = world_.knobs.has(Fault::kClockJump) || world_.knobs.small_backlog;
  if (!watched_.empty() && !(may_end && watch_ended_)) judged.insert(kWatcher);
  const Events::Reports reports = co_await events.reports(at->clock().after(kEventsDeadline));
  for (const rows::TargetReport& one : reports.targets)
    if (one.dropped() > 0 && world_.knobs.small_backlog) judged.erase(one.name());
  Subscribed& plain = buckets_.at(world_.bucket->name);
  for (const auto& [name, one] : buckets_)
    if (one.since_ns < 0) co_return "the rules cannot be set";
  for (const std::string& key : world_.keys) {
    GetRequest request;
    request.bucket = world_.bucket, request.key = key;
    auto got = co_await at->objects().head(std::move(request), at->clock().after(kEventsDeadline));
    if (!got && !got.is(ErrorCode::kNoSuchKey)) co_return to_string(got.error());
    std::optional<ObjectInfo> standing;
    if (got) standing = got->info;
    for (const std::string& name : judged) {
      const int64_t since_ns = name == kWatcher ? 0 : plain.since_ns;
      const EventLog& log = plain.logs[name];
      std::string wrong = name == kCompletes
                              ? log.all_completes(key, world_.history, since_ns)
                              : log.last_state(key, standing, world_.history, since_ns);
      if (!wrong.empty()) co_return name + ": " + wrong;
    }
  }
  judged.erase(kWatcher), judged.erase(kCompletes);
  for (auto& [bucket, kept] : buckets_) {
    if (&kept == &plain) continue;
    auto listed = co_await list_versions(at, kept.bucket);
    if (!listed) co_return to_string(listed.error());
    if (is_site(bucket) && world_.knobs.links.seeded)
      listed->erase(kNullVersion);  // before the rules
    const VersionDeeds deeds =
        is_site(bucket) ? links_->log().acknowledged_at(kSubscribedSite) : versions_->deeds();
    for (const std::string& name : judged) {
      std::string wrong = kept.logs[name].all_versions(*listed, deeds, kept.since_ns);
      if (!wrong.empty()) co_return fmt::format("{} of {}: {}", name, bucket, wrong);
    }
    if (!is_site(bucket)) listed_ = std::move(*listed);
  }
  co_return std::string();
}

bool EventsLoad::is_site(const std::string& bucket) const {
  return links_ && bucket == links_->sites()[kSubscribedSite]->name;
}

// No fault has forced a partition to change its holder, and no event was refused.
bool EventsLoad::undisturbed() const {
  const Knobs& knobs = world_.knobs;
  // A journal that waits for slow folds refuses writes, and partitions change their holder.
  const bool stalls = knobs.journal_file_bytes < Knobs().journal_file_bytes;
  const bool cuts = knobs.import.strays;  // a node is cut off
  return !stalls && !cuts && knobs.faults.empty() && knobs.changes.empty() && !refuses_ &&
         knobs.network.loss == 0 && knobs.network.straggle == 0 &&
         knobs.network.uplink_bytes_per_second == 0;
}

std::string EventsLoad::never_was() {
  for (auto& [bucket, one] : buckets_) {
    if (is_site(bucket)) continue;  // there a version may come back after its removal
    for (auto& [name, log] : one.logs) {
      std::string wrong = bucket == world_.bucket->name
                              ? log.only_what_was(world_.history)
                              : log.only_versions_that_were(listed_, versions_->deeds());
      if (wrong.empty() && undisturbed() && name != kQueue) wrong = log.arrived_in_order();
      if (!wrong.empty()) return name + ": " + wrong;
      world_.counts.events += log.size();
    }
  }
  return {};
}

// For watchers changes are kept longer than a run lasts.
std::string EventsLoad::left_behind() {
  std::vector<TableId> tables{TableId::kWaiting};
  if (watched_.empty()) tables.insert(tables.end(), {TableId::kChanges, TableId::kPositions});
  return AtRest(world_).row_left(tables);
}

void EventsLoad::check() {
  calm_ = true;
  std::string wrong = "?";
  for (TimePoint until = world_.loop.after(kToldWithin);
       !wrong.empty() && world_.loop.now() < until;) {
    world_.loop.run_for(3s);
    wrong = world_.loop.run(untold());
    if (wrong.empty()) wrong = left_behind();
  }
  stop();
  if (wrong.empty()) wrong = never_was();
  if (!wrong.empty()) world_.complain("events: " + wrong);
}

}  // namespace covey::sim
