#include "store/feed/feed_worker.h"

#include <algorithm>

#include "base/core/log.h"
#include "store/feed/tables.h"
#include "store/register/walk.h"

namespace covey {
namespace {

// Changes that come within this time share a page.
constexpr Duration kGatherFor = std::chrono::milliseconds(25);
constexpr Duration kAfterFailure = std::chrono::milliseconds(250);
constexpr Duration kConfirmedFor = std::chrono::seconds(2);
// An idle holder would never hear that it was replaced by a node that has died since.
constexpr Duration kConfirmIdleEvery = std::chrono::seconds(30);
// Two nodes may each believe that they are the first. Each take-over disturbs the other's writes.
constexpr Duration kPatienceMin = std::chrono::milliseconds(500);
constexpr Duration kPatienceMax = std::chrono::seconds(16);
constexpr Duration kHeldLongAfter = std::chrono::seconds(10);
constexpr size_t kCountedMax = 1000;  // positions, for a report

// False: no rule wants the event.
bool address(rows::Event& event, const rows::FeedRow& feed, const rows::Subscriber& subscriber) {
  for (const rows::EventRules::Rule& rule : subscriber.rules().rules()) {
    if (!wants(rule, event.key(), event.change().name())) continue;
    event.set_bucket(feed.bucket()), event.set_owner(feed.owner()), event.set_rule(rule.id());
    return true;
  }
  return false;
}

}  // namespace

bool FeedWorker::holds() const { return deps_.registers.feeds().held(feed_.partition) == ballot_; }

Task<void> FeedWorker::run() {
  co_await deps_.runtime.loop.yield();  // a write may have started it
  saved_ = deps_.runtime.clock.now();
  while (!ended_ && !stopping_) {
    woken_.reset();
    const Status done = co_await step();
    if (!done)
      log_debug("a feed of partition {} waits: {}", feed_.partition, to_string(done.error()));
    if (!ended_ && !stopping_) co_await wait(!done);
  }
  // Else the next holder tells the last seconds again.
  if (stopping_ && holds()) (void)co_await save();
}

Task<void> FeedWorker::wait(bool failed) {
  Clock& clock = deps_.runtime.clock;
  if (failed || !holds()) co_return co_await clock.sleep(kAfterFailure);
  co_await woken_.wait_until(clock, clock.after(kConfirmIdleEvery));
  co_await clock.sleep(confirm_wanted_ ? Duration(0) : kGatherFor);
}

void FeedWorker::stop() {
  stopping_ = true;
  wake();
}

void FeedWorker::bucket_deleted() {
  deleted_ = true;
  wake();
}

void FeedWorker::tick() {
  if (!holds()) return wake();
  announce();
  if (save_due() && unsaved()) wake();
}

void FeedWorker::announce() {
  for (const auto& [name, one] : subscriptions_)
    if (!one.outbox.empty()) deps_.on_ready(name, feed_);
}

Task<Status> FeedWorker::step() {
  CO_TRY(bool held, co_await hold());
  if (!held) co_return Status();
  CO_TRY_STATUS(follow_row());
  std::vector<std::string> names;
  for (const auto& [name, one] : subscriptions_) names.push_back(name);
  for (const std::string& name : names) {
    CO_TRY_STATUS(co_await fill(name));
  }
  const TimePoint now = deps_.runtime.clock.now();
  if (confirm_wanted_ || !confirmed_ || now - *confirmed_ >= kConfirmIdleEvery) {
    CO_TRY_STATUS(co_await confirm());
  }
  announce();
  if (!save_due()) co_return Status();
  CO_TRY_STATUS(co_await save());
  std::erase_if(subscriptions_,
                [](const auto& one) { return one.second.gone && !one.second.outbox.unsaved(); });
  ended_ = row_.subscribers().empty() && subscriptions_.empty() && !woken_.is_set();
  co_return Status();
}

Task<Result<bool>> FeedWorker::hold() {
  FeedHolder& holder = deps_.registers.feeds();
  const TimePoint now = deps_.runtime.clock.now();
  if (!holder.held(feed_.partition)) {
    ended_ = !holder.first(feed_.partition);
    if (!lost_since_) {
      const bool contested = taken_at_ && now - *taken_at_ < kHeldLongAfter;
      patience_ = contested ? std::min(2 * patience_, kPatienceMax) : kPatienceMin;
      lost_since_ = now;
    }
    if (ended_ || now - *lost_since_ < patience_) co_return false;
    CO_TRY(Ballot taken, co_await holder.hold(feed_.partition, soon()));
    (void)taken;
    taken_at_ = deps_.runtime.clock.now();
  }
  lost_since_.reset();
  if (!holds()) {
    CO_TRY_STATUS(co_await load_waiting());
  }
  co_return holds();
}

// Another holder may have moved cursors, and set events aside or told them. What the outboxes have
// beyond that still holds.
Task<Status> FeedWorker::load_waiting() {
  const std::optional<Ballot> ballot = deps_.registers.feeds().held(feed_.partition);
  if (!ballot) co_return Status();
  std::map<std::string, std::vector<std::pair<std::string, rows::WaitingRow>>> stored;
  RangeQuery query;
  query.table = TableId::kWaiting, query.partition = feed_.partition;
  query.begin = feed_.bucket.view();
  query.end = query.begin + '\xff';  // names are ASCII
  query.limit = kOutboxEventsMax;
  for (bool more = true; more;) {
    CO_TRY(RangePage page, co_await deps_.registers.range(query, soon()));
    for (const RangeItem& item : page.items) {
      WaitingName name = waiting_name(item.key);
      rows::WaitingRow row;
      if (!row.ParseFromString(item.row)) continue;
      stored[name.subscriber].emplace_back(std::move(name.change_key), std::move(row));
    }
    more = page.truncated, query.begin = page.next;
  }
  if (deps_.registers.feeds().held(feed_.partition) != ballot) co_return Status();
  ballot_ = *ballot;
  confirmed_.reset();
  row_bytes_.clear(), row_.Clear();
  CO_TRY_STATUS(follow_row());
  for (const auto& [name, rows] : stored) subscription(name, Rank{});
  for (auto& [name, one] : subscriptions_) one.outbox.load(std::move(stored[name]));
  co_return follow_row();
}

FeedWorker::Subscription& FeedWorker::subscription(const std::string& name, const Rank& cursor) {
  auto known = subscriptions_.find(name);
  if (known != subscriptions_.end()) return known->second;
  Subscription fresh{Outbox(cursor, deps_.runtime.rng.next())};
  return subscriptions_.emplace(name, std::move(fresh)).first->second;
}

Status FeedWorker::follow_row() {
  if (!holds()) return fail(ErrorCode::kStale, "the ballot was lost");
  const std::string_view bytes = deps_.registers.feeds().row(feed_);
  if (bytes != row_bytes_) {
    TRY(row_, parse_feed(bytes));
    row_bytes_ = bytes;
    for (const rows::Subscriber& one : row_.subscribers()) {
      const Rank cursor = from_sortable(one.cursor());
      if (one.name() != kWatchers) subscription(one.name(), cursor).outbox.skip_to(cursor);
    }
  }
  for (auto& [name, one] : subscriptions_) {
    one.gone = !find_subscriber(row_, name);
    if (one.gone) one.outbox.clear();
  }
  return {};
}

Task<Status> FeedWorker::fill(std::string name) {
  Subscription& one = subscriptions_.at(name);
  const size_t room = one.gone ? 0 : one.outbox.room(now());
  one.behind = !one.gone;
  if (room == 0) co_return Status();
  const Rank after = one.outbox.read();
  CO_TRY(ChangePage page,
         co_await deps_.registers.feeds().page(feed_, ballot_, after, room, soon()));
  CO_TRY(std::vector<PlacedEvent> events,
         co_await events_of(deps_.registers, feed_.partition, std::move(page.changes), soon()));
  // The rules are read after the page: they are at least as new as its changes.
  CO_TRY_STATUS(follow_row());
  const rows::Subscriber* subscriber = find_subscriber(row_, name);
  if (!subscriber) co_return Status();
  std::vector<PlacedEvent> wanted;
  for (PlacedEvent& placed : events)
    if (address(placed.event, row_, *subscriber)) wanted.push_back(std::move(placed));
  one.outbox.add_page(std::move(wanted), page.reach, deps_.runtime.clock.now());
  one.passed += page.positions;
  one.behind = page.more;
  if (page.more) wake();
  co_return Status();
}

Task<Status> FeedWorker::confirm() {
  const TimePoint asked = deps_.runtime.clock.now();
  CO_TRY_STATUS(co_await deps_.registers.feeds().confirm(feed_, ballot_, soon()));
  // An answer that took long is as good as one can get on that line.
  confirmed_ = std::max(asked, deps_.runtime.clock.now() - kConfirmedFor / 2);
  confirm_wanted_ = false;
  co_return Status();
}

Outbox* FeedWorker::kept_outbox(const std::string& target) {
  auto known = subscriptions_.find(target);
  return known == subscriptions_.end() || known->second.gone ? nullptr : &known->second.outbox;
}

Outbox* FeedWorker::outbox(const std::string& target) {
  return holds() ? kept_outbox(target) : nullptr;
}

Outbox* FeedWorker::outbox_to_send(const rows::TargetRow& target) {
  Outbox* found = outbox(target.name());
  if (!found || found->empty() || !may_send(target, row_.owner())) return nullptr;
  const bool ordered = target.kind() != rows::TargetRow::QUEUE;
  if (!ordered || (confirmed_ && now().now - *confirmed_ < kConfirmedFor)) return found;
  confirm_wanted_ = true;
  wake();
  return nullptr;
}

void FeedWorker::outbox_changed() {
  const bool behind = std::any_of(subscriptions_.begin(), subscriptions_.end(),
                                  [](const auto& one) { return one.second.behind; });
  if (behind) wake();
}

void FeedWorker::forgive(const std::string& target) {
  if (auto known = subscriptions_.find(target); known != subscriptions_.end())
    known->second.forgive = true;
  wake();
}

void FeedWorker::report(std::map<std::string, rows::TargetReport>& reports, uint64_t backlog) {
  for (const rows::Subscriber& subscriber : row_.subscribers()) {
    const Outbox* box = outbox(subscriber.name());
    if (!box) continue;
    rows::TargetReport& report = reports[subscriber.name()];
    box->report(report, now());
    uint64_t unread = deps_.registers.acceptor().positions().count(feed_, box->read(), kCountedMax);
    if (unread == kCountedMax) unread = std::max(unread, backlog);
    report.set_waiting(report.waiting() + unread);
    report.set_dropped(report.dropped() + subscriber.dropped());
    report.set_dropped_ms(std::max(report.dropped_ms(), subscriber.dropped_ms()));
    const TargetRef target = deps_.targets.find(subscriber.name());
    if (box->empty() || (target && may_send(*target, row_.owner()))) continue;
    report.set_error(target
                         ? "the owner of the bucket " + row_.bucket() + " may not use this target"
                         : "the bucket " + row_.bucket() + " names a target that was removed");
    report.set_failing_since_ms(report.oldest_ms());
  }
}

}  // namespace covey
