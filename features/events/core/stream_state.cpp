#include "features/events/core/stream_state.h"

#include "features/events/core/tables.h"
#include "store/objects/buckets/step.h"

namespace covey {

// Another holder may have moved cursors, and set events aside or told them. What the outboxes have
// handed out beyond that still holds.
Task<Status> StreamState::load() {
  const std::optional<Ballot> ballot = registers_.streams().held(name_.partition);
  if (!ballot) co_return Status();
  std::map<std::string, std::vector<std::pair<std::string, rows::WaitingRow>>> stored;
  RangeQuery query;
  query.table = TableId::kWaiting, query.partition = name_.partition;
  query.begin = name_.bucket.view();
  query.end = query.begin + '\xff';  // names are ASCII
  query.limit = kOutboxEventsMax;
  for (bool more = true; more;) {
    CO_TRY(RangePage page, co_await registers_.range(query, runtime_.clock.after(kStepTimeout)));
    for (const RangeItem& item : page.items) {
      WaitingName name = waiting_name(item.key);
      rows::WaitingRow row;
      if (!row.ParseFromString(item.row)) continue;
      stored[name.subscriber].emplace_back(std::move(name.change_key), std::move(row));
    }
    more = page.truncated, query.begin = page.next;
  }
  if (registers_.streams().held(name_.partition) != ballot) co_return Status();
  ballot_ = *ballot;
  row_bytes_.clear(), row_.Clear();
  CO_TRY_STATUS(follow_row(true));
  for (const auto& [name, rows] : stored) subscription(name, Rank{});
  for (auto& [name, one] : subscriptions_) one.outbox.load(std::move(stored[name]));
  co_return follow_row();
}

Subscription& StreamState::subscription(const std::string& target, const Rank& cursor) {
  auto known = subscriptions_.find(target);
  if (known != subscriptions_.end()) return known->second;
  Subscription fresh{Outbox(cursor, runtime_.rng.next(), is_link(target))};
  return subscriptions_.emplace(target, std::move(fresh)).first->second;
}

Status StreamState::follow_row(bool taken_over) {
  if (!holds()) return fail(ErrorCode::kStale, "this node no longer owns the event stream");
  const std::string_view bytes = registers_.streams().row(name_);
  if (bytes != row_bytes_) {
    TRY(row_, parse_stream(bytes));
    row_bytes_ = bytes;
    for (const rows::Subscriber& one : row_.subscribers()) {
      const Rank cursor = from_sortable(one.cursor());
      if (one.name() == kWatchers) continue;
      Subscription& known = subscription(one.name(), cursor);
      known.outbox.skip_to(cursor, taken_over);
      if (known.walk != one.walk()) known.wants_walk = false;
      if (known.walk != one.walk() || walk_is_before(known.walk_at, one.walk_at()))
        known.walk = one.walk(), known.walk_at = one.walk_at();
    }
  }
  for (auto& [name, one] : subscriptions_) {
    one.gone = !find_subscriber(row_, name);
    if (one.gone) one.outbox.forget(now(), true);
  }
  return {};
}

}  // namespace covey
