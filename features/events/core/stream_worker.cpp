#include "features/events/core/stream_worker.h"

#include <algorithm>

#include "base/async/backoff.h"
#include "base/core/log.h"
#include "features/events/core/tables.h"
#include "store/objects/buckets/step.h"

namespace covey {
namespace {

// Changes that come within this time share a page.
constexpr Duration kGatherFor = std::chrono::milliseconds(25);
constexpr Duration kAfterFailure = std::chrono::milliseconds(250);
constexpr Duration kConfirmedFor = std::chrono::seconds(2);
// An idle holder would never hear that it was replaced by a node that has died since.
constexpr Duration kConfirmIdleEvery = std::chrono::seconds(30);
// Two nodes may each believe that they are the first. Each take-over disturbs the other's writes.
constexpr Backoff kPatience{std::chrono::milliseconds(500), std::chrono::seconds(16)};
constexpr Duration kHeldLongAfter = std::chrono::seconds(10);
constexpr size_t kCountedMax = 1000;  // positions, for a report

// False: no rule wants the event.
bool address(rows::Event& event, const rows::EventStreamRow& stream,
             const rows::Subscriber& subscriber) {
  for (const rows::EventRules::Rule& rule : subscriber.rules().rules()) {
    if (!wants(rule, event.key(), event.change().name())) continue;
    event.set_bucket(stream.bucket()), event.set_owner(stream.owner()), event.set_rule(rule.id());
    return true;
  }
  return false;
}

}  // namespace

TimePoint StreamWorker::soon() const { return deps_.runtime.clock.after(kStepTimeout); }

Task<void> StreamWorker::run() {
  co_await deps_.runtime.loop.yield();  // a write may have started it
  while (!ended_ && !stopping_) {
    woken_.reset();
    const Status done = co_await step();
    idle_ = false;
    if (!done)
      log_debug("an event stream in partition {} is stalled: {}", state_.name().partition,
                to_string(done.error()));
    if (!ended_ && !stopping_) co_await wait(!done);
  }
  // Else the next holder tells the last seconds again.
  if (stopping_ && state_.holds()) (void)co_await saver_.save_last();
}

Task<void> StreamWorker::wait(bool failed) {
  Clock& clock = deps_.runtime.clock;
  if (failed || !state_.holds()) co_return co_await clock.sleep(kAfterFailure);
  co_await woken_.wait_until(clock, clock.after(kConfirmIdleEvery));
  co_await clock.sleep(confirm_wanted_ ? Duration(0) : kGatherFor);
}

void StreamWorker::stop() {
  stopping_ = true;
  wake();
}

void StreamWorker::bucket_deleted() {
  saver_.bucket_deleted();
  wake();
}

void StreamWorker::tick() {
  if (!state_.holds()) return wake();
  if (idle_) return;
  const bool has_work = announce(), unsaved = saver_.unsaved();
  if (unsaved && saver_.due()) wake();
  idle_ = !has_work && !unsaved;
}

bool StreamWorker::announce() {
  bool has_work = false;
  for (const auto& [name, one] : state_.subscriptions()) {
    const rows::Subscriber* stored = find_subscriber(state_.row(), name);
    if (one.outbox.empty() && one.walk_at.empty() && (!stored || stored->passed_over() == 0))
      continue;
    has_work = true;
    deps_.on_ready(name, state_.name());
  }
  return has_work;
}

Task<Status> StreamWorker::step() {
  CO_TRY(bool held, co_await hold());
  if (!held) co_return Status();
  CO_TRY_STATUS(state_.follow_row());
  std::vector<std::string> names;
  for (const auto& [name, one] : state_.subscriptions()) names.push_back(name);
  for (const std::string& name : names) {
    CO_TRY_STATUS(co_await fill(name));
  }
  const TimePoint now = deps_.runtime.clock.now();
  if (confirm_wanted_ || !confirmed_ ||
      now - deps_.confirm_asked[state_.name().partition] >= kConfirmIdleEvery) {
    CO_TRY_STATUS(co_await confirm());
  }
  announce();
  if (!saver_.due()) co_return Status();
  CO_TRY_STATUS(co_await saver_.save());
  std::erase_if(state_.subscriptions(),
                [](const auto& one) { return one.second.gone && !one.second.outbox.unsaved(); });
  ended_ = state_.row().subscribers().empty() && state_.subscriptions().empty() && !woken_.is_set();
  co_return Status();
}

Task<Result<bool>> StreamWorker::hold() {
  EventStreamHolder& holder = deps_.registers.streams();
  const TimePoint now = deps_.runtime.clock.now();
  if (!holder.held(state_.name().partition)) {
    ended_ = !holder.first(state_.name().partition);
    if (!lost_since_) {
      const bool contested = taken_at_ && now - *taken_at_ < kHeldLongAfter;
      contests_ = contested ? contests_ + 1 : 0;
      lost_since_ = now;
    }
    if (ended_ || now - *lost_since_ < kPatience.pause(contests_)) co_return false;
    CO_TRY(Ballot taken, co_await holder.hold(state_.name().partition, soon()));
    (void)taken;
    taken_at_ = deps_.runtime.clock.now();
  }
  lost_since_.reset();
  if (!state_.holds()) {
    confirmed_.reset();
    CO_TRY_STATUS(co_await state_.load());
  }
  co_return state_.holds();
}

Task<Status> StreamWorker::fill(std::string name) {
  Subscription& one = state_.subscriptions().at(name);
  const size_t room = one.gone ? 0 : one.outbox.room(now());
  one.behind = !one.gone;
  if (room == 0) co_return Status();
  const Rank after = one.outbox.read();
  CO_TRY(ChangePage page, co_await deps_.registers.streams().page(state_.name(), state_.ballot(),
                                                                  after, room, soon()));
  std::vector<PlacedEvent> events;
  if (is_link(name)) {
    events = changes_of(page);
  } else {
    CO_TRY(events, co_await events_of(deps_.registers, state_.name().partition, page,
                                      deps_.runtime.clock, soon()));
  }
  // The rules are read after the page: they are at least as new as its changes.
  CO_TRY_STATUS(state_.follow_row());
  const rows::Subscriber* subscriber = find_subscriber(state_.row(), name);
  if (!subscriber) co_return Status();
  std::vector<PlacedEvent> wanted;
  for (PlacedEvent& placed : events)
    if (address(placed.event, state_.row(), *subscriber)) wanted.push_back(std::move(placed));
  one.outbox.add_page(std::move(wanted), page.reach, deps_.runtime.clock.now());
  one.passed += page.positions;
  one.behind = page.more;
  if (page.more) wake();
  co_return Status();
}

Task<Status> StreamWorker::confirm() {
  const TimePoint asked = deps_.runtime.clock.now();
  deps_.confirm_asked[state_.name().partition] = asked;
  confirm_wanted_ =
      true;  // the other event streams rely on this worker, so it tries until it knows
  CO_TRY_STATUS(co_await deps_.registers.streams().confirm(state_.name(), state_.ballot(), soon()));
  // An answer that took long is as good as one can get on that line.
  confirmed_ = std::max(asked, deps_.runtime.clock.now() - kConfirmedFor / 2);
  confirm_wanted_ = false;
  co_return Status();
}

Outbox* StreamWorker::kept_outbox(const std::string& target) {
  auto known = state_.subscriptions().find(target);
  return known == state_.subscriptions().end() ? nullptr : &known->second.outbox;
}

Outbox* StreamWorker::outbox(const std::string& target) {
  return state_.holds() && find_subscriber(state_.row(), target) ? kept_outbox(target) : nullptr;
}

Subscription* StreamWorker::subscription(const std::string& name) {
  return outbox(name) ? &state_.subscriptions().at(name) : nullptr;
}

Outbox* StreamWorker::outbox_to_send(const rows::TargetRow& target) {
  Outbox* found = outbox(target.name());
  if (!found || !found->has_due(now()) || !may_send(target, state_.row().owner())) return nullptr;
  const bool ordered = target.kind() != rows::TargetRow::QUEUE;
  if (!ordered || (confirmed_ && now().now - *confirmed_ < kConfirmedFor)) return found;
  confirm_wanted_ = true;
  wake();
  return nullptr;
}

void StreamWorker::outbox_changed() {
  idle_ = false;
  const bool behind = std::any_of(state_.subscriptions().begin(), state_.subscriptions().end(),
                                  [](const auto& one) { return one.second.behind; });
  if (behind) wake();
}

void StreamWorker::tell(const std::string& change_key, const rows::Event& event) {
  idle_ = false;
  for (const rows::Subscriber& subscriber : state_.row().subscribers()) {
    Outbox* box = is_link(subscriber.name()) ? nullptr : outbox(subscriber.name());
    rows::Event addressed = event;
    if (box && address(addressed, state_.row(), subscriber))
      box->inject(change_key, std::move(addressed));
  }
}

void StreamWorker::forgive(const std::string& target) {
  if (auto known = state_.subscriptions().find(target); known != state_.subscriptions().end())
    known->second.forgive = true;
  wake();
}

void StreamWorker::report(std::map<std::string, rows::TargetReport>& reports, uint64_t backlog) {
  for (const rows::Subscriber& subscriber : state_.row().subscribers()) {
    const Outbox* box = outbox(subscriber.name());
    if (!box || is_link(subscriber.name())) continue;
    rows::TargetReport& report = reports[subscriber.name()];
    box->report(report, now());
    uint64_t unread =
        deps_.registers.acceptor().positions().count(state_.name(), box->read(), kCountedMax);
    if (unread == kCountedMax) unread = std::max(unread, backlog);
    report.set_waiting(report.waiting() + unread);
    report.set_dropped(report.dropped() + subscriber.dropped());
    report.set_dropped_ms(std::max(report.dropped_ms(), subscriber.dropped_ms()));
    const TargetRef target = deps_.targets.find(subscriber.name());
    if (box->empty() || (target && may_send(*target, state_.row().owner()))) continue;
    report.set_error(
        target
            ? "the owner of bucket " + state_.row().bucket() + " is not allowed to use this target"
            : "bucket " + state_.row().bucket() + " has a rule for a target that was removed");
    report.set_failing_since_ms(report.oldest_ms());
  }
}

}  // namespace covey
