#include "features/events/core/outbox.h"

#include <algorithm>
#include <unordered_set>
#include <utility>

#include "base/async/backoff.h"
#include "base/core/seeded_bug.h"

namespace covey {
namespace {

constexpr uint32_t kFaultsMax = 5;  // then the fault is taken for the event's own
constexpr Backoff kAfterRefusal{std::chrono::seconds(5), std::chrono::hours(1)};
// Most readers delete a message sooner, and it then costs no write.
constexpr Duration kSetAsideAfter = std::chrono::seconds(10);
// An outbox from which nothing is taken keeps few events: a node may have thousands of outboxes.
constexpr Duration kOutboxIdleAfter = std::chrono::seconds(30);
constexpr size_t kIdleEventsMax = 16;

const std::string& sequencer_of(const rows::Event& event) { return event.change().sequencer(); }

}  // namespace

bool Outbox::Item::given_up(WallTime now) const {
  return first_ms != 0 && now.ms - first_ms > ms_of(kGiveUpAfter);
}

bool Outbox::Item::is_due(const OutboxTime& at) const {
  return !sending && due <= at.now && !given_up(at.wall);
}

void Outbox::Item::count_try(const OutboxTime& at) {
  ++tries;
  if (first_ms == 0) first_ms = at.wall.ms, first_tried = at.now;
}

rows::WaitingRow Outbox::Item::row() const {
  rows::WaitingRow waiting;
  *waiting.mutable_event() = event;
  waiting.set_first_ms(first_ms), waiting.set_tries(tries), waiting.set_error(error);
  return waiting;
}

// ---- filling

size_t Outbox::room(const OutboxTime& at) {
  size_t fresh = 0;
  for (const Item& item : items_) fresh += item.tries == 0 ? 1 : 0;
  const bool idle = !last_taken_ || at.now - *last_taken_ > kOutboxIdleAfter;
  const size_t kept = idle ? kIdleEventsMax : kOutboxPage;
  // The event stream still has what is dropped here.
  const size_t most = std::exchange(outdated_, false) ? 0 : idle ? kept : SIZE_MAX;
  for (; fresh > most; --fresh) {
    const Item& last = items_.back();
    // Its waiting row would go with it, and another holder's cursor may rest on that row.
    if (last.may_be_stored) break;
    if (last.tries > 0 || last.sending || last.position == Rank{}) break;
    read_ = below(last.position);
    erase(std::prev(items_.end()));
  }
  if (fresh > kept / 2) return 0;
  return std::min(kOutboxPage, kOutboxEventsMax - std::min(kOutboxEventsMax, items_.size()));
}

void Outbox::add_page(std::vector<PlacedEvent> events, const Rank& reach, TimePoint now) {
  for (PlacedEvent& one : events) {
    if (one.position <= read_) continue;
    Item item;
    item.change_key = std::move(one.change_key);
    item.event = std::move(one.event);
    item.position = one.position;
    add(std::move(item), now);
  }
  read_ = std::max(read_, reach);
}

bool Outbox::inject(std::string change_key, rows::Event event) {
  if (items_.size() >= kOutboxEventsMax) return false;
  Item item;
  item.change_key = std::move(change_key);
  item.event = std::move(event);
  add(std::move(item), TimePoint());
  return true;
}

// An event that was tried never comes after a later one of its thing: the subscriber would end with
// the older state.
void Outbox::add(Item item, TimePoint now) {
  item.id = next_id_++;
  if (auto known = newest_.find(item.change_key); known != newest_.end()) {
    const Items::iterator older = known->second;
    const bool same = sequencer_of(older->event) == sequencer_of(item.event) &&
                      older->event.change().name() == item.event.change().name();
    if (same && older->stored) return;
    newest_.erase(known);
    older->superseded = true;
    if (older->tries > 0 && !older->sending && (older->due <= now || !older->error.empty()))
      erase(older);
  }
  const auto added = items_.insert(items_.end(), std::move(item));
  by_id_[added->id] = added;
  newest_[added->change_key] = added;
}

Outbox::Items::iterator Outbox::erase(Items::iterator item) {
  if (item->may_be_stored) {
    // A change that was settled comes twice, and both events have the same waiting row.
    const auto twin = item->superseded ? newest_.find(item->change_key) : newest_.end();
    if (twin != newest_.end() && sequencer_of(twin->second->event) == sequencer_of(item->event))
      twin->second->may_be_stored = true;
    else
      to_remove_.push_back({item->id, item->change_key, item->row()});
  }
  if (!item->superseded) newest_.erase(item->change_key);
  by_id_.erase(item->id);
  return items_.erase(item);
}

void Outbox::skip_to(const Rank& cursor, bool taken_over) {
  saved_ = std::max(saved_, cursor);
  read_ = std::max(read_, cursor);
  drop_through(cursor, taken_over);
}

void Outbox::drop_through(const Rank& last, bool keep_rows) {
  for (auto item = items_.begin(); item != items_.end();) {
    if (last < item->position) break;
    if (item->position == Rank{}) {
      ++item;
      continue;
    }
    if (keep_rows) item->may_be_stored = false;
    item = erase(item);
  }
}

void Outbox::load(std::vector<std::pair<std::string, rows::WaitingRow>> stored) {
  outdated_ = true;
  std::set<std::pair<std::string, std::string>> there, known;
  for (const auto& [key, row] : stored) there.emplace(key, sequencer_of(row.event()));
  // A missing row does not prove a delivery: a holder that reads the stream again also removes it.
  if (std::ranges::any_of(items_, [&there](const Item& item) {
        return item.stored && !there.contains({item.change_key, sequencer_of(item.event)});
      })) {
    drop_through(kLastRank, true);
    read_ = saved_;
  }
  for (const Row& one : to_remove_) known.emplace(one.change_key, sequencer_of(one.row.event()));
  for (auto item = items_.begin(); item != items_.end();) {
    std::pair name(item->change_key, sequencer_of(item->event));
    item->may_be_stored = there.contains(name);
    const bool taken_elsewhere = item->stored && !item->may_be_stored;
    known.insert(std::move(name));
    item = taken_elsewhere ? erase(item) : std::next(item);
  }
  for (auto& [key, row] : stored) {
    if (known.contains({key, sequencer_of(row.event())})) continue;
    Item item;
    item.id = next_id_++;
    item.superseded = newest_.contains(key);
    item.change_key = std::move(key);
    item.event = std::move(*row.mutable_event());
    item.tries = row.tries(), item.first_ms = row.first_ms(), item.error = row.error();
    item.faults = kFaultsMax;
    item.may_be_stored = item.stored = true;
    const auto added = items_.insert(items_.begin(), std::move(item));
    by_id_[added->id] = added;
    if (!added->superseded) newest_[added->change_key] = added;
  }
}

// ---- handing out

Outbox::Items::iterator Outbox::next_due(Items::iterator item, const OutboxTime& at) {
  while (item != items_.end()) {
    if (!item->is_due(at)) {
      ++item;
    } else if (item->superseded && item->tries > 0) {
      item = erase(item);
    } else {
      break;
    }
  }
  return item;
}

bool Outbox::has_due(const OutboxTime& at) const {
  return std::any_of(items_.begin(), items_.end(),
                     [&at](const Item& item) { return item.is_due(at); });
}

std::vector<Outbox::Handed> Outbox::to_send(size_t most, const OutboxTime& at, uint64_t bytes) {
  std::unordered_set<std::string_view> busy;
  for (const auto& [id, key] : under_way_) busy.insert(key);
  std::vector<Handed> handed;
  for (auto item = items_.begin(); handed.size() < most; ++item) {
    item = next_due(item, at);
    if (item == items_.end()) break;
    if (!busy.insert(item->event.key()).second) continue;
    item->sending = true;
    under_way_[item->id] = item->event.key();
    handed.push_back({item->id, item->event, item->tries});
    if (item->event.change().size() >= bytes) break;
    bytes -= item->event.change().size();
  }
  return handed;
}

bool Outbox::sent(uint64_t id, const SendOutcome& outcome, const OutboxTime& at) {
  using Kind = SendOutcome::Kind;
  under_way_.erase(id);
  const auto known = by_id_.find(id);
  if (known == by_id_.end()) return outcome.kind == Kind::kTaken || outcome.kind == Kind::kRefused;
  Item& item = *known->second;
  item.sending = false;
  if (outcome.kind == Kind::kTaken) {
    last_taken_ = at.now;
    erase(known->second);
    return true;
  }
  if (outcome.kind == Kind::kAway) return false;
  if (outcome.kind == Kind::kFault && ++item.faults < kFaultsMax) return false;
  item.count_try(at);
  if (patient_) item.first_ms = 0;
  item.error = outcome.said.empty() ? "rejected" : outcome.said;
  item.due = at.now + kAfterRefusal.pause(item.tries - 1);
  if (item.superseded) erase(known->second);
  return true;
}

std::vector<Outbox::Handed> Outbox::receive(size_t most, Duration hidden, const OutboxTime& at) {
  std::vector<Handed> handed;
  for (auto item = items_.begin(); handed.size() < most; ++item) {
    item = next_due(item, at);
    if (item == items_.end()) break;
    item->count_try(at);
    item->due = at.now + hidden;
    last_taken_ = at.now;
    handed.push_back({item->id, item->event, item->tries, item->first_ms});
  }
  return handed;
}

bool Outbox::finish(uint64_t id, std::optional<TimePoint> until) {
  const auto known = by_id_.find(id);
  if (known == by_id_.end()) return false;
  if (until) known->second->due = *until;
  if (!until) erase(known->second);
  return true;
}

void Outbox::retry(const OutboxTime& at) {
  for (Item& item : items_) {
    if (item.given_up(at.wall)) item.first_ms = at.wall.ms, item.stored = false;
    if (!item.error.empty()) item.due = at.now;
  }
}

void Outbox::forget(const OutboxTime& at, bool all) {
  for (auto item = items_.begin(); item != items_.end();)
    item = all || item->given_up(at.wall) || !item->error.empty() ? erase(item) : std::next(item);
}

// ---- saving

void Outbox::removed(size_t count) {
  to_remove_.erase(to_remove_.begin(), to_remove_.begin() + static_cast<ptrdiff_t>(count));
}

std::vector<Outbox::Row> Outbox::to_store(size_t most, TimePoint now) {
  std::vector<Row> rows;
  if (!to_remove_.empty()) return rows;  // a removal may be of the row that one of them needs
  for (Item& item : items_) {
    if (rows.size() == most) break;
    const bool overdue =
        item.tries > 0 && (!item.error.empty() || now - item.first_tried >= kSetAsideAfter);
    if (item.stored || (!overdue && item.position != Rank{})) continue;
    item.may_be_stored = true;
    rows.push_back({item.id, item.change_key, item.row()});
  }
  return rows;
}

void Outbox::stored(uint64_t id) {
  const auto known = by_id_.find(id);
  if (known == by_id_.end()) return;
  known->second->stored = true;
  known->second->position = Rank{};
}

Rank Outbox::cursor() const {
  for (const Item& item : items_)
    if (item.position != Rank{} && !SEEDED_BUG("feed-early")) return below(item.position);
  return read_;
}

bool Outbox::unsaved() const {
  return !to_remove_.empty() || std::any_of(items_.begin(), items_.end(), [](const Item& item) {
    return !item.stored && (item.tries > 0 || item.position == Rank{});
  });
}

void Outbox::report(rows::TargetReport& report, const OutboxTime& at) const {
  for (const Item& item : items_) {
    const rows::ChangeRow& change = item.event.change();
    const bool ended = item.given_up(at.wall);
    if (ended || !item.error.empty()) {
      if (ended) report.set_given_up(report.given_up() + 1);
      if (!ended) report.set_refused(report.refused() + 1);
      if (static_cast<size_t>(report.aside_size()) >= kAsideShownMax) continue;
      rows::AsideEvent& shown = *report.add_aside();
      shown.set_bucket(item.event.bucket()), shown.set_key(item.event.key());
      shown.set_name(change.name()), shown.set_time_ms(change.time_ms());
      shown.set_tries(item.tries), shown.set_error(item.error), shown.set_given_up(ended);
      continue;
    }
    const bool held = at.now < item.due;
    if (held || item.sending) report.set_in_flight(report.in_flight() + 1);
    if (held) continue;
    report.set_waiting(report.waiting() + 1);  // also while it is sent: the try may fail
    if (report.oldest_ms() == 0 || change.time_ms() < report.oldest_ms())
      report.set_oldest_ms(change.time_ms());
  }
}

}  // namespace covey
