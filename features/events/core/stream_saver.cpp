#include "features/events/core/stream_saver.h"

#include <algorithm>

#include "base/async/together.h"
#include "features/events/core/tables.h"
#include "store/objects/buckets/bucket_register.h"
#include "store/objects/buckets/step.h"

namespace covey {
namespace {

// After a failure the events of so long come again. Each save is a sync on every replica.
constexpr Duration kSaveEvery = std::chrono::seconds(5);
constexpr size_t kSaveAfterPositions = 8192;
constexpr size_t kWaitingWritesMax = 128;  // at once
constexpr Duration kLastSaveWithin = std::chrono::seconds(1);

}  // namespace

TimePoint StreamSaver::soon() const {
  return runtime_.clock.after(stopping_ ? kLastSaveWithin : kStepTimeout);
}

// A cursor that has only entered a new ballot is saved, too: replicas may have positions of the old
// one that were never chosen.
bool StreamSaver::unsaved() const {
  return std::any_of(
      state_.subscriptions().begin(), state_.subscriptions().end(), [this](const auto& named) {
        const Subscription& one = named.second;
        const rows::Subscriber* stored = find_subscriber(state_.row(), named.first);
        if (!stored || one.forgive || one.outbox.unsaved()) return true;
        if (one.walk_at != stored->walk_at() || one.wants_walk || one.passed_over > 0) return true;
        const Rank saved = from_sortable(stored->cursor()), cursor = one.outbox.cursor();
        return saved < cursor && (one.passed > 0 || saved.ballot != cursor.ballot);
      });
}

bool StreamSaver::due() const {
  const bool urgent = std::any_of(
      state_.subscriptions().begin(), state_.subscriptions().end(), [](const auto& one) {
        return one.second.passed >= kSaveAfterPositions || one.second.forgive;
      });
  return urgent || state_.row().subscribers().empty() ||
         runtime_.clock.now() - saved_ >= kSaveEvery;
}

Task<Status> StreamSaver::save() {
  saved_ = runtime_.clock.now();
  std::vector<std::string> names;
  rows::EventStreamRow walked;  // what a walk has set aside so far is saved first
  for (const auto& [name, one] : state_.subscriptions()) {
    names.push_back(name);
    const rows::Subscriber* stored = find_subscriber(state_.row(), name);
    if (!stored || stored->walk_at() == one.walk_at) continue;
    rows::Subscriber& link = *walked.add_subscribers();
    link.set_name(name), link.set_walk(one.walk), link.set_walk_at(one.walk_at);
  }
  Status worst;
  for (const std::string& name : names) {
    // On a full disk no event can be set aside, but the other cursors still move.
    Status written = co_await save_waiting(name);
    if (!written) worst = std::move(written);
  }
  CO_TRY_STATUS(co_await save_cursors());
  if (worst && !walked.subscribers().empty()) {
    CO_TRY_STATUS(co_await write_stream(rows::StreamMutation::WALKED, std::move(walked)));
  }
  CO_TRY_STATUS(co_await end_subscribers());
  co_return worst;
}

Task<Status> StreamSaver::save_last() {
  stopping_ = true;
  return save();
}

Task<Status> StreamSaver::save_waiting(std::string name) {
  Subscription& one = state_.subscriptions().at(name);
  Outbox& outbox = one.outbox;
  for (size_t round = 0; round <= 2 * kOutboxEventsMax / kWaitingWritesMax; ++round) {
    std::vector<Task<Status>> removals, writes;
    const size_t count = std::min(outbox.to_remove().size(), kWaitingWritesMax);
    for (size_t i = 0; i < count; ++i)
      removals.push_back(write_waiting(name, outbox.to_remove()[i], true));
    CO_TRY_STATUS(co_await together(std::move(removals)));
    outbox.removed(count);
    for (Outbox::Row& row : outbox.to_store(kWaitingWritesMax, runtime_.clock.now()))
      writes.push_back(write_waiting(name, std::move(row), false));
    if (count == 0 && writes.empty()) break;
    CO_TRY_STATUS(co_await together(std::move(writes)));
  }
  rows::EventStreamRow named;
  named.add_subscribers()->set_name(name);
  named.mutable_subscribers(0)->set_walk(one.walk);
  if (one.wants_walk) {
    CO_TRY_STATUS(co_await write_stream(rows::StreamMutation::WALK, named));
    one.wants_walk = false;
  }
  if (!one.forgive) co_return Status();
  CO_TRY_STATUS(co_await write_stream(rows::StreamMutation::FORGIVE, std::move(named)));
  one.forgive = false;
  co_return Status();
}

Task<Status> StreamSaver::write_waiting(std::string name, Outbox::Row row, bool remove) {
  rows::WaitingMutation want;
  *want.mutable_row() = std::move(row.row);
  want.set_remove(remove);
  Mutation mutation = new_mutation(runtime_.rng, encode_mutation(kConditional, want));
  mutation.under = state_.ballot();
  RegisterKey key{TableId::kWaiting, state_.name().partition, waiting_key(name, row.change_key)};
  auto done = co_await registers_.streams().write(std::move(key), std::move(mutation), soon());
  // A later event of the thing waits: that is as good.
  if (!done && !done.is(ErrorCode::kPreconditionFailed))
    co_return std::unexpected<Error>(std::move(done).error());
  if (!remove) state_.subscriptions().at(name).outbox.stored(row.id);
  co_return Status();
}

Task<Status> StreamSaver::save_cursors() {
  if (state_.row().subscribers().empty())
    co_await registers_.acceptor().positions().load(state_.name(),
                                                    from_sortable(state_.row().floor()), 1);
  rows::EventStreamRow named;
  for (auto& [name, one] : state_.subscriptions()) {
    const rows::Subscriber* stored = find_subscriber(state_.row(), name);
    if (!stored) continue;
    const Rank saved = from_sortable(stored->cursor()), cursor = one.outbox.cursor();
    if (one.passed_over > 0 ||
        (saved < cursor && (one.passed > 0 || saved.ballot != cursor.ballot))) {
      rows::Subscriber& moved = *named.add_subscribers();
      moved.set_name(name), moved.set_cursor(sortable(cursor));
      moved.set_passed_over(one.passed_over);
    }
    one.passed = std::min<size_t>(one.passed, 1);
  }
  // Without subscribers any write of the row lifts the floor over what was left behind.
  const Positions& positions = registers_.acceptor().positions();
  const bool left_behind =
      state_.row().subscribers().empty() &&
      positions.count(state_.name(), from_sortable(state_.row().floor()), 1) > 0;
  if (named.subscribers().empty() && !left_behind) co_return Status();
  CO_TRY_STATUS(co_await write_stream(rows::StreamMutation::ADVANCE, named));
  for (const rows::Subscriber& saved : named.subscribers()) {
    uint64_t& unsaved = state_.subscriptions().at(saved.name()).passed_over;
    unsaved -= std::min(unsaved, saved.passed_over());
  }
  for (auto& [name, one] : state_.subscriptions())
    if (const rows::Subscriber* stored = find_subscriber(state_.row(), name))
      if (from_sortable(stored->cursor()) >= one.outbox.read()) one.passed = 0;
  co_return Status();
}

Task<Status> StreamSaver::end_subscribers() {
  co_await registers_.replica().kv().load([this] {
    for (const auto& [name, one] : state_.subscriptions())
      (void)registers_.acceptor().positions().count(state_.name(), one.outbox.read(), 1);
  });
  const int64_t now_ms = runtime_.clock.wall_now().ms;
  const Positions& positions = registers_.acceptor().positions();
  rows::EventStreamRow ended, rolled;
  for (const rows::Subscriber& one : state_.row().subscribers()) {
    bool ends = deleted_ || one.until_ms() <= now_ms;
    if (one.name() != kWatchers) {
      const Subscription& told = state_.subscriptions().at(one.name());
      const bool drained = told.outbox.empty() && !told.behind &&
                           positions.count(state_.name(), told.outbox.read(), 1) == 0;
      const TargetRef target = targets_.find(one.name());  // a link has none, and ends at once
      ends = deleted_ && (drained || !target || !may_send(*target, state_.row().owner()));
    } else if (!ends && std::abs(now_ms - one.mark_ms()) >= ms_of(kWatchKept)) {
      rolled.add_subscribers()->set_mark_ms(now_ms);
    }
    if (!ends) continue;
    rows::Subscriber& gone = *ended.add_subscribers();
    gone.set_name(one.name()), gone.set_until_ms(one.until_ms());
  }
  if (!rolled.subscribers().empty()) {
    CO_TRY_STATUS(co_await write_stream(rows::StreamMutation::ROLL, std::move(rolled)));
  }
  if (ended.subscribers().empty()) co_return Status();
  co_return co_await write_stream(rows::StreamMutation::REMOVE, std::move(ended));
}

Task<Status> StreamSaver::write_stream(rows::StreamMutation::Kind kind,
                                       rows::EventStreamRow named) {
  Mutation mutation = stream_mutation(runtime_.rng, kind, std::move(named));
  mutation.under = state_.ballot();
  CO_TRY(std::string done,
         co_await registers_.streams().write(state_.name().key(), std::move(mutation), soon()));
  co_return state_.follow_row();
}

}  // namespace covey
