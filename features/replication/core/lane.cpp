#include "features/replication/core/lane.h"

#include <set>

#include "base/core/log.h"
#include "features/events/core/tables.h"
#include "store/objects/buckets/step.h"
#include "store/objects/tables/keys.h"

namespace covey {
namespace {

// A write from before the link has no change row. It has ended by then, or has cost the ballot.
constexpr Duration kWalkBeginsAfter = std::chrono::seconds(2);
// A damaged row fails again at once. The outbox goes on without the shortcut.
constexpr Duration kShortcutAfterFailure = std::chrono::seconds(30);
constexpr Duration kWalkAfterFailure = std::chrono::seconds(1);
constexpr Duration kWalkAfterFullOutbox = std::chrono::seconds(30);
// The cursor has to move also while changes come faster than they go.
constexpr uint64_t kOutboxEveryTurn = 16;
constexpr size_t kFailedKeptMax = 256, kHopelessKeptMax = 64;
constexpr size_t kWaitingSampled = 256, kWaitingCounted = 4096;

bool is_trouble(const Carried& result) { return result.outcome.kind >= SendOutcome::Kind::kFault; }

// What a walk has set aside may not have been tried again yet.
bool has_failed(const rows::Event& event, uint32_t tries) {
  return tries > 0 || event.change().name() == rows::ChangeRow::SETTLED;
}

size_t count_failed(const Outbox& outbox) {
  size_t failed = 0;
  outbox.for_each([&failed](const rows::Event& event, const std::string&, uint32_t tries) {
    failed += has_failed(event, tries) ? 1 : 0;
  });
  return failed;
}

// The key of a waiting row that no change row has.
std::string aside_key(const BucketId& bucket, const rows::Event& event, std::string_view link) {
  Thing thing{shard_prefix(bucket, 0) + event.key(), event.change().order(), {}, Aspect::kLink};
  for (size_t i = 0; i < link.size(); ++i) thing.version.bytes[i % VersionId::kSize] ^= link[i];
  return change_key(thing);
}

}  // namespace

Subscription* Lane::subscription() const {
  StreamWorker* worker = deps_.teller.find(stream_);
  return worker ? worker->subscription(subscriber_) : nullptr;
}

void Lane::follow_outbox(const Subscription& told) {
  bool any = told.behind, old = false;
  const int64_t before_ms = now().wall.ms - ms_of(deps_.settings.behind_after);
  told.outbox.for_each([&](const rows::Event& event, const std::string& error, uint32_t) {
    if (error.empty()) any = true, old = old || event.change().time_ms() < before_ms;
  });
  if (old && !shortcut_.on() && now().now >= shortcut_after_) shortcut_.begin(told.outbox.cursor());
  if (!any) shortcut_.end(), ahead_ = ahead_bytes_ = 0;
}

std::optional<Load> Lane::next(const rows::LinkRow& link, size_t most) {
  Subscription* told = subscription();
  StreamWorker* worker = deps_.teller.find(stream_);
  if (!told || shortcut_busy_ || !may_link(link, worker->row().owner())) return std::nullopt;
  follow_outbox(*told);
  std::optional<Load> load = Load{Load::From::kShortcut};
  if (shortcut_.on() && ++turns_ % kOutboxEveryTurn != 0) {
    if (shortcut_.stale()) {
      shortcut_busy_ = true;
      return load;
    }
    load->things = shortcut_.take(most, link.plain());
  }
  if (load->things.empty()) {
    load->from = Load::From::kOutbox;
    for (Outbox::Handed& one : told->outbox.to_send(most, now(), kLoadBytes)) {
      load->things.push_back(waiting_of(one.event.key(), one.event.change()));
      load->handed.push_back(std::move(one));
    }
  }
  if (load->things.empty()) load = next_of_walk(*told, link, most);
  if (load) load->bucket = worker->row().bucket(), load->generation = worker->row().generation();
  return load;
}

std::optional<Load> Lane::next_of_walk(Subscription& told, const rows::LinkRow& link, size_t most) {
  walk_for_passed_over(told);
  if (told.walk_at.empty() || walk_busy_) return std::nullopt;
  const Ballot& ballot = deps_.teller.find(stream_)->ballot();
  if (walk_.number != told.walk || walk_.ballot != ballot) {
    walk_ = {told.walk, ballot};
    walk_after_ = deps_.runtime.clock.after(kWalkBeginsAfter);
    if (told.walk_at == kWalkBegins) hopeless_ = 0;  // the walk counts them again
  }
  if (deps_.runtime.clock.now() < walk_after_) return std::nullopt;
  if (walk_.page.empty() && walk_.end) told.walk_at = *std::exchange(walk_.end, std::nullopt);
  if (told.walk_at.empty()) return std::nullopt;
  Load load{Load::From::kWalk, take_load(walk_.page, most, link.plain())};
  load.walk = told.walk;
  walk_busy_ = true;
  return load;
}

Task<void> Lane::fetch(Load::From from, LinkRef link) {
  const Subscription* told = subscription();
  Status fetched;
  if (from == Load::From::kShortcut) {
    if (told) fetched = co_await shortcut_.fetch(link, told->outbox.cursor());
    if (!fetched)
      shortcut_.end(), shortcut_after_ = deps_.runtime.clock.after(kShortcutAfterFailure);
    shortcut_busy_ = false;
  } else {
    if (told)
      fetched = co_await walk_.fetch(
          deps_.registers.streams(), stream_,
          *find_subscriber(deps_.teller.find(stream_)->row(), subscriber_), told->walk_at,
          link->plain(), deps_.runtime.clock.after(2 * kStepTimeout));
    if (!fetched) walk_after_ = deps_.runtime.clock.after(kWalkAfterFailure);
    walk_busy_ = false;
  }
  if (!fetched)
    log_debug("link {} cannot fetch changes: {}", link->name(), to_string(fetched.error()));
}

// The stream row counts such things before the cursor or the walk passes them.
bool Lane::passes_over(Subscription& told, const Carried& result) {
  const bool hopeless = result.hopeless && result.outcome.kind == SendOutcome::Kind::kRefused;
  if (count_failed(told.outbox) < (hopeless ? kHopelessKeptMax : kFailedKeptMax)) return false;
  ++(hopeless ? hopeless_ : told.passed_over);
  return true;
}

// They may go now if many of those in the outbox have gone.
void Lane::walk_for_passed_over(Subscription& told) {
  const rows::Subscriber& stored = *find_subscriber(deps_.teller.find(stream_)->row(), subscriber_);
  if (stored.passed_over() == 0 || !stored.walk_at().empty() || told.wants_walk) return;
  if (count_failed(told.outbox) > kFailedKeptMax / 2 && now().now < walk_again_after_) return;
  told.wants_walk = true;
  walk_again_after_ = deps_.runtime.clock.after(kWalkAgainEvery);
}

void Lane::tell_failure(rows::Event event, const std::string& error) {
  rows::ChangeRow& change = *event.mutable_change();
  change.set_name(rows::ChangeRow::NOT_SENT), change.set_time_ms(now().wall.ms);
  change.set_link(subscriber_.substr(1)), change.set_error(error);
  if (change.order() == kEveryOrder) change.clear_order();
  deps_.teller.find(stream_)->tell(aside_key(stream_.bucket, event, subscriber_), event);
}

bool Lane::sent_from_outbox(Load& load, const std::vector<Carried>& results) {
  Subscription* told = subscription();
  StreamWorker* worker = deps_.teller.find(stream_);
  Outbox* outbox = worker ? worker->kept_outbox(subscriber_) : nullptr;
  if (!outbox) return std::none_of(results.begin(), results.end(), is_trouble);
  bool works = true;
  for (size_t i = 0; i < results.size(); ++i) {
    const Outbox::Handed& one = load.handed[i];
    SendOutcome outcome = results[i].outcome;
    if (outcome.kind == SendOutcome::Kind::kTaken && !results[i].sent && ahead_ > 0)
      --ahead_, ahead_bytes_ -= std::min(ahead_bytes_, load.things[i].bytes);
    if (outcome.kind == SendOutcome::Kind::kRefused && told && one.tries == 0) {
      tell_failure(one.event, outcome.said);
      if (!has_failed(one.event, 0) && passes_over(*told, results[i]))
        outcome.kind = SendOutcome::Kind::kTaken;
    }
    works = outbox->sent(one.id, outcome, now()) && works;
  }
  worker->outbox_changed();
  return works;
}

bool Lane::carried(Load load, const std::vector<Carried>& results) {
  if (load.from == Load::From::kOutbox) return sent_from_outbox(load, results);
  if (load.from == Load::From::kWalk) {
    Subscription* told = subscription();
    walk_busy_ = false;
    if (!told || told->walk != load.walk || !walked(*told, load, results)) {
      walk_.page.clear(), walk_.end.reset();  // the walk reads these again
    }
  } else {
    for (size_t i = 0; i < results.size(); ++i)
      if (results[i].sent) ++ahead_, ahead_bytes_ += load.things[i].bytes;
    auto away = [](const Carried& one) { return one.outcome.kind == SendOutcome::Kind::kAway; };
    if (std::any_of(results.begin(), results.end(), away)) shortcut_.put_back(load.things);
  }
  return std::none_of(results.begin(), results.end(), is_trouble);
}

// What failed is set aside in the outbox, so that the walk can go on.
bool Lane::walked(Subscription& told, Load& load, const std::vector<Carried>& results) {
  for (size_t i = 0; i < results.size(); ++i) {
    Waiting& one = load.things[i];
    const SendOutcome::Kind kind = results[i].outcome.kind;
    if (kind == SendOutcome::Kind::kAway) return false;
    if (kind != SendOutcome::Kind::kTaken && !passes_over(told, results[i])) {
      rows::Event event;
      event.set_key(one.thing.key);
      rows::ChangeRow& change = *event.mutable_change();
      change.set_name(rows::ChangeRow::SETTLED), change.set_order(*one.thing.order);
      change.set_size(one.bytes), change.set_time_ms(now().wall.ms);
      change.set_sequencer(sortable(deps_.registers.streams().last_rank(stream_.partition)));
      change.set_version(one.id), change.set_null_version(one.null);
      change.set_versioned(!one.id.empty());
      if (!told.outbox.inject(aside_key(stream_.bucket, event, {}), event)) {
        walk_after_ = deps_.runtime.clock.after(kWalkAfterFullOutbox);
        return false;
      }
    }
    if (walk_is_before(told.walk_at, one.behind)) told.walk_at = std::move(one.behind);
  }
  return true;
}

void Lane::retry() {
  if (Subscription* told = subscription()) told->outbox.retry(now());
  walk_again_after_ = TimePoint();
  walk_after_ = std::min(walk_after_, deps_.runtime.clock.after(kWalkBeginsAfter));
}

void Lane::forget() {
  hopeless_ = 0;
  Subscription* told = subscription();
  if (!told) return;
  told->outbox.forget(now());
  told->passed_over = 0;
  deps_.teller.find(stream_)->forgive(subscriber_);
}

void Lane::report(rows::LinkReport& report, uint64_t backlog) const {
  const Subscription* told = subscription();
  if (!told) return report.set_waiting(report.waiting() + 1);  // nothing is known yet
  uint64_t sampled = 0, bytes = 0;
  auto add = [&](const rows::ChangeRow& change) {
    ++sampled, bytes += waiting_of({}, change).bytes;
    if (report.oldest_ms() == 0 || change.time_ms() < report.oldest_ms())
      report.set_oldest_ms(change.time_ms());
  };
  const rows::Subscriber& stored = *find_subscriber(deps_.teller.find(stream_)->row(), subscriber_);
  report.set_failed(report.failed() + hopeless_ + told->passed_over + stored.passed_over());
  // The walk, and each change of a version, may have set the same version aside.
  std::set<std::pair<std::string, uint64_t>> failed;
  told->outbox.for_each([&](const rows::Event& event, const std::string& error, uint32_t tries) {
    if (error.empty()) return add(event.change());
    if (!failed.emplace(event.key(), event.change().order()).second) return;
    report.set_failed(report.failed() + 1);
    if (static_cast<size_t>(report.some_failed_size()) >= kAsideShownMax) return;
    rows::FailedObject& shown = *report.add_some_failed();
    shown.set_key(event.key()), shown.set_error(error), shown.set_tries(tries);
  });
  const Positions& positions = deps_.registers.acceptor().positions();
  uint64_t unread = positions.count(stream_, told->outbox.read(), kWaitingCounted);
  if (unread == kWaitingCounted) unread = std::max(unread, backlog);
  uint64_t waiting = sampled + unread;
  const auto sample = positions.read(stream_, told->outbox.read(), kLastRank, kWaitingSampled);
  for (size_t i = 0; sample && i < sample->all.size(); ++i) {
    const Positions::At& at = sample->all[i];
    rows::ChangeRow change;
    if (at.row && at.row->rank == at.position && change.ParseFromString(at.row->row)) add(change);
  }
  if (unread > kWaitingSampled && sampled > 0) bytes = bytes / sampled * waiting;
  // A page of earlier ballots may have changes that this replica lacks.
  if (waiting == 0 && told->behind) waiting = 1;
  if (waiting > 0) waiting -= std::min(waiting - 1, ahead_);
  report.set_waiting(report.waiting() + waiting);
  report.set_waiting_bytes(report.waiting_bytes() + bytes - std::min(bytes, ahead_bytes_));
  if (!told->walk_at.empty() || stored.walk_again()) report.set_walking(report.walking() + 1);
}

}  // namespace covey
