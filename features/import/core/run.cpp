#include "features/import/core/run.h"

#include <fmt/core.h>

#include "base/core/human.h"
#include "base/core/log.h"
#include "features/import/core/state_table.h"

namespace covey {
namespace {

constexpr Duration kBooksEvery = std::chrono::milliseconds(500);
constexpr Duration kImportIdleFor = std::chrono::milliseconds(100);
constexpr Duration kChangesGatherFor = std::chrono::milliseconds(500);
constexpr Duration kStepRetryAfter = std::chrono::seconds(1);
constexpr Duration kSendersEndWithin = std::chrono::seconds(5);  // after their link is removed
// A listing that takes no longer is done at the switch, even if all changes were heard of.
constexpr int64_t kQuickListingMs = 2000;
constexpr int kPausesPerListing = 10;

}  // namespace

bool has_same_way(const rows::ImportRow& a, const rows::ImportRow& b) {
  return a.id() == b.id() && same_way(a.old(), b.old());
}

ImportRun::ImportRun(Deps deps, ImportRef import, std::shared_ptr<OldStore> old)
    : deps_(std::move(deps)),
      ledger_(deps_.runtime, deps_.registers, import_state_key(deps_.topology, import->id())),
      pacer_(deps_.runtime, scope_, deps_.settings),
      term_{deps_.runtime,     scope_,         deps_.store, deps_.settings,
            std::move(import), std::move(old), ledger_,     pacer_},
      claims_(term_),
      follower_(term_),
      names_(term_, claims_, follower_),
      bodies_(term_, claims_, names_.far_added()),
      way_back_(term_, claims_, deps_.links, deps_.events) {}

void ImportRun::stop() {
  if (scope_.stop_requested()) return;
  scope_.request_stop();
  pacer_.stop();
  term_.old->interrupt();
}

// The newest row of this import that this node has.
ImportRef ImportRun::newest_row() const {
  const ImportRef now = deps_.table.current();
  return now && now->id() == term_.import->id() ? now : term_.import;
}

Task<Status> ImportRun::run() {
  CO_TRY_STATUS(co_await ledger_.take(deps_.self));
  pacer_.follow(*newest_row());
  scope_.spawn(keep_books());
  scope_.spawn(follower_.run());
  while (!scope_.stop_requested()) {
    const Status done = co_await step();
    if (scope_.stop_requested()) break;
    if (!done && ledger_.state.error().empty())
      log_warn("the import is stalled and will be retried: {}", to_string(done.error()));
    ledger_.note(ImportLedger::Part::kNames, done);
    (void)co_await term_.sleep(done ? Duration(0) : kStepRetryAfter);
  }
  co_await scope_.join();
  co_await deps_.runtime.loop.yield();  // the old store may be in the middle of its interrupt()
  co_return Status();
}

Task<void> ImportRun::keep_books() {
  while (!scope_.stop_requested()) {
    const ImportRef now = deps_.table.current();
    if (!now || !has_same_way(*now, *term_.import) || !deps_.is_first() || ledger_.is_replaced())
      break;
    pacer_.follow(*now);
    // Who waits for a switch must not wait for the rest of a slow step.
    if (now->attempt() > ledger_.state.answered() && now->action() != rows::ImportRow::COPY)
      pacer_.urgent = true;
    ledger_.state.set_resting(pacer_.is_resting());
    if (ledger_.state.phase() <= State::FOLLOWING) names_.report();
    bodies_.report();
    (void)co_await ledger_.save_changes();
    (void)co_await term_.sleep(kBooksEvery);
  }
  stop();
}

Task<Status> ImportRun::enter(State::Phase phase) {
  ledger_.state.set_phase(phase);
  log_info("the import entered phase {}", State::Phase_Name(phase));
  return ledger_.save();
}

Task<Status> ImportRun::answer(const rows::ImportRow& request, std::string refusal) {
  ledger_.state.set_answered(request.attempt()), ledger_.state.set_refusal(std::move(refusal));
  return ledger_.save();
}

Task<Status> ImportRun::step() {
  if (!claimed_) {
    CO_TRY_STATUS(co_await claims_.claim_all());
    CO_TRY_STATUS(co_await way_back_.renew_link());
    claimed_ = true;
    scope_.spawn(bodies_.run());
  }
  const State::Phase phase = ledger_.state.phase();
  const ImportRef request = newest_row();
  const bool waits = request->attempt() > ledger_.state.answered();
  pacer_.urgent = waits && request->action() != rows::ImportRow::COPY;
  if (waits && std::exchange(attempt_, request->attempt()) != request->attempt())
    attempt_began_ = term_.now();
  // The phase is only in memory if its write has failed. Nothing may rest on it then.
  if (phase >= State::OPENING && phase != State::OPEN && phase != State::CLOSED) {
    CO_TRY_STATUS(co_await ledger_.save_changes());
  }
  if (phase == State::OPENING) co_return co_await open();
  if (phase == State::ENDING || phase == State::ENDED) co_return co_await end();
  if (waits) co_return co_await carry_out(request);
  if (phase == State::CLOSING) co_return co_await enter(State::OPENING);
  if (phase > State::FOLLOWING || pacer_.is_resting())
    co_return co_await term_.sleep(kImportIdleFor);
  co_return co_await copy_names();
}

bool ImportRun::is_overdue() const {
  return term_.now() > attempt_began_ + deps_.settings.switch_within;
}

Task<Status> ImportRun::carry_out(ImportRef request) {
  using Row = rows::ImportRow;
  const State::Phase phase = ledger_.state.phase();
  const bool closed = phase <= State::FOLLOWING;
  Status done;
  if (request->action() == Row::COPY && closed) {
    done = co_await answer(*request);
  } else if (request->action() == Row::PREPARE && phase == State::FOLLOWING) {
    done = co_await prepare(request);
  } else if (request->action() == Row::SWITCH && phase == State::FOLLOWING) {
    done = co_await switch_over(request);
  } else if (request->action() == Row::SWITCH && phase == State::OPEN) {
    done = co_await answer(*request);
  } else if (request->action() == Row::FINISH && phase == State::OPEN) {
    done = co_await finish(request);
  } else if (request->action() == Row::BACK && !closed) {
    co_return co_await go_back(request);
  } else if (request->action() == Row::CANCEL && (closed || phase == State::CLOSED)) {
    ledger_.state.set_cancelled(true);
    co_return co_await enter(State::ENDING);
  } else {
    done = co_await answer(
        *request,
        "this request is no longer valid in the current import phase; see `covey import status`");
  }
  if (done || !is_overdue() || ledger_.state.phase() != phase ||
      ledger_.state.answered() >= request->attempt() || scope_.stop_requested())
    co_return done;
  co_return co_await answer(*request, done.error().message);
}

// ---- while the buckets are closed

Task<Status> ImportRun::refresh() {
  CO_TRY_STATUS(co_await claims_.follow_old_store());
  if (!term_.import->users()) co_return Status();
  co_return co_await term_.old->bring_users();
}

Task<Status> ImportRun::copy_names() {
  const bool first = ledger_.state.phase() == State::NAMES;
  if (!names_.is_passing() && (first || (!names_.is_complete() && term_.now() >= next_pass_))) {
    co_await follower_.first_try();
    CO_TRY_STATUS(co_await claims_.follow_old_store());
    if (first) names_.resume_pass();
    if (!first) names_.begin_pass(false);
  }
  if (!names_.is_passing()) {
    CO_TRY_STATUS(co_await names_.take_changes());
    co_return co_await term_.sleep(kChangesGatherFor);
  }
  CO_TRY_STATUS(co_await names_.take_changes());
  CO_TRY_STATUS(co_await names_.pass_page());
  if (names_.is_passing()) co_return Status();
  const Duration listing = std::chrono::milliseconds(ledger_.state.pass_ms());
  next_pass_ = term_.now() + std::max(deps_.settings.pass_pause, listing * kPausesPerListing);
  names_.report();
  if (first) co_return co_await enter(State::FOLLOWING);
  co_return Status();
}

Task<Status> ImportRun::prepare(ImportRef request) {
  co_await follower_.first_try();
  CO_TRY_STATUS(co_await refresh());
  CO_TRY_STATUS(co_await way_back_.prepare());
  // Also when it is in step: MinIO does not tell of a prefix that was deleted by force.
  if (std::exchange(listed_for_, request->attempt()) != request->attempt()) names_.begin_pass(true);
  while (names_.is_passing() && newest_row()->attempt() == request->attempt()) {
    CO_TRY_STATUS(co_await names_.pass_page());
    CO_TRY_STATUS(co_await names_.take_changes());
    attempt_began_ = term_.now();  // only a time without progress counts
  }
  names_.retry_failed();
  CO_TRY_STATUS(co_await names_.take_changes());
  names_.report();
  co_return co_await answer(*request);
}

Task<Result<bool>> ImportRun::take_last_changes(const rows::ImportRow& request) {
  const Duration quiet = deps_.settings.quiet;
  auto is_quiet = [&] {
    if (!follower_.changed.empty() || !ledger_.state.intents().empty()) return false;
    if (follower_.epoch() != 0) return follower_.was_quiet(quiet, attempt_began_);
    // A line that has broken says nothing: the store may be too busy to tell.
    return (!follower_.has_heard() || request.force()) && term_.now() >= attempt_began_ + quiet;
  };
  while (!is_quiet()) {
    if (is_overdue() || newest_row()->attempt() != request.attempt()) co_return false;
    CO_TRY_STATUS(co_await names_.take_changes());
    CO_TRY_STATUS(co_await term_.sleep(kImportIdleFor / 2));
  }
  const uint64_t news = claims_.news();
  CO_TRY_STATUS(co_await refresh());
  if (claims_.news() != news || !deps_.links.table().find(kImportName)) {
    CO_TRY_STATUS(co_await way_back_.prepare());
  }
  if (!names_.is_complete() || ledger_.state.pass_ms() < kQuickListingMs) {
    names_.begin_pass(false);
    CO_TRY_STATUS(co_await names_.end_pass());
  } else {
    names_.retry_failed();
  }
  // The second look is for keys that have changed while they were read.
  CO_TRY_STATUS(co_await names_.take_changes());
  CO_TRY_STATUS(co_await names_.take_changes());
  co_return is_quiet() && (follower_.epoch() == 0 || names_.is_in_step()) &&
      newest_row()->attempt() == request.attempt();
}

Task<Status> ImportRun::switch_over(ImportRef request) {
  co_await follower_.first_try();
  CO_TRY(const bool equal, co_await take_last_changes(*request));
  if (!equal && !is_overdue()) co_return Status();
  if (!equal)
    co_return co_await answer(
        *request,
        "could not confirm that writes to the source store have stopped. Stop the applications "
        "that use it or point them to this cluster, then run `covey import switch` again");
  names_.report();
  if (ledger_.state.failed() > 0 && !request->force())
    co_return co_await answer(
        *request,
        fmt::format("{} failed to import. Fix the errors listed by `covey import status`, or "
                    "switch with --force",
                    human_count(ledger_.state.failed(), "key or bucket", "keys or buckets")));
  CO_TRY_STATUS(co_await way_back_.prepare());
  ledger_.state.set_opened_ms(deps_.runtime.clock.wall_now().ms);
  ledger_.state.set_following(false);
  // FinalCheck needs the number of all versions that have come.
  rows::ImportCount& names = *ledger_.state.mutable_names();
  if (ledger_.state.failed() == 0) names.set_versions(names.versions() + names_.uncounted());
  co_return co_await enter(State::OPENING);
}

// ---- from the opening on

// No client may write before the event streams have the way back.
Task<Status> ImportRun::open_bucket(std::string name) {
  CO_TRY_STATUS(co_await claims_.use_held_back(name));
  CO_TRY_STATUS(co_await way_back_.follow(name));
  co_return co_await claims_.set_closed(std::move(name), false);
}

Task<Status> ImportRun::open() {
  auto each = [this](std::string name) { return open_bucket(std::move(name)); };
  CO_TRY_STATUS(co_await claims_.for_each(each));
  bodies_.report();
  co_return co_await enter(State::OPEN);
}

Task<Status> ImportRun::go_back(ImportRef request) {
  // Only now: buckets that are closing may open again, and need their rules then.
  if (ledger_.state.phase() == State::CLOSED) {
    CO_TRY_STATUS(co_await ledger_.save_changes());
    CO_TRY_STATUS(co_await way_back_.end());
    co_return co_await answer(*request);
  }
  if (ledger_.state.phase() == State::OPEN) co_return co_await enter(State::CLOSING);
  auto close = [this](std::string name) { return claims_.set_closed(std::move(name), true); };
  CO_TRY_STATUS(co_await claims_.for_each(close));
  std::string behind;
  if (!term_.import->no_way_back()) {
    (void)co_await way_back_.retry();
    // A node that takes a partition over knows of its changes a moment later.
    for (int calm = 0; calm < 2 && (calm > 0 || behind.empty() || !is_overdue());) {
      CO_TRY_STATUS(co_await term_.sleep(kChangesGatherFor));
      behind = co_await way_back_.why_behind();
      calm = behind.empty() ? calm + 1 : 0;
    }
  }
  if (!behind.empty() && !request->force()) {
    ledger_.state.set_phase(State::OPENING);
    co_return co_await answer(
        *request,
        fmt::format("the source store may be missing some writes ({}), so the buckets will resume "
                    "accepting requests. Try again later, or roll back with --force",
                    behind));
  }
  co_return co_await enter(State::CLOSED);
}

// One step of the final check at a time, so that a newer request can take the place of this one.
Task<Status> ImportRun::finish(ImportRef request) {
  if (request->force()) co_return co_await enter(State::ENDING);
  if (checked_for_ != request->attempt()) {
    CO_TRY(const rows::ImportCount far, co_await bodies_.count());
    if (far.versions() > 0) {
      bodies_.count_again();
      co_return co_await answer(
          *request, fmt::format("the data of {} has not been copied from the source store yet. Run "
                                "`covey import status --wait` to wait for it, or use --force to "
                                "remove the affected versions from this cluster",
                                human_count(far.versions(), "version")));
    }
    checked_for_ = request->attempt(), final_check_ = {};
  }
  CheckedImport import{
      deps_.runtime, deps_.store, *term_.old, {request, ledger_.state}, &deps_.links};
  const Status compared = co_await final_check_.step(std::move(import));
  if (!compared)
    co_return fail(
        compared.code(),
        fmt::format("the comparison with the source store failed: {}. Fix the error and run `covey "
                    "import finish` again, or use --force to skip the comparison",
                    compared.error().message));
  attempt_began_ = term_.now();  // only a time without progress counts
  if (!final_check_.is_done()) co_return Status();
  std::string refusal = final_check_.refusal();
  if (refusal.empty()) co_return co_await enter(State::ENDING);
  co_return co_await answer(*request, std::move(refusal));
}

// The way back has ended before: it would delete the keys there, and the only copies with them.
Task<Status> ImportRun::discard_far() {
  CO_TRY(const rows::ImportCount far, co_await bodies_.count());
  if (far.versions() == 0) co_return Status();
  CO_TRY_STATUS(co_await term_.sleep(kSendersEndWithin));
  auto discard = [this](std::string name) {
    return claims_.discard_versions(std::move(name), true);
  };
  co_return co_await claims_.for_each(discard);
}

Task<Status> ImportRun::end() {
  if (ledger_.state.phase() == State::ENDING) {
    CO_TRY_STATUS(co_await way_back_.end());
    CO_TRY_STATUS(co_await names_.clear_doubts());
    if (!ledger_.state.cancelled()) {
      CO_TRY_STATUS(co_await discard_far());
    }
    auto leave = [this](std::string name) {
      return ledger_.state.cancelled() ? claims_.remove(std::move(name))
                                       : claims_.release(std::move(name));
    };
    CO_TRY_STATUS(co_await claims_.for_each(leave));
    CO_TRY_STATUS(co_await enter(State::ENDED));
  }
  // This node may not have heard yet that the next import has begun.
  CO_TRY_STATUS(co_await deps_.table.confirm(term_.soon()));
  const ImportRef now = deps_.table.current();
  if (now && now->id() == term_.import->id()) {
    CO_TRY_STATUS(co_await deps_.table.remove(kImportName, term_.soon()));
  }
  stop();
  co_return Status();
}

}  // namespace covey
