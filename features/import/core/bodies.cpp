#include "features/import/core/bodies.h"

#include <algorithm>

namespace covey {
namespace {

constexpr Duration kBodiesLookEvery = std::chrono::milliseconds(250);
constexpr Duration kBodyRetryAfter = std::chrono::seconds(2);
constexpr Duration kSpeedOver = std::chrono::seconds(10);
constexpr int kBodyTriesMax = 3;
constexpr int kPausesPerCount = 10;  // a count walks over all versions

uint64_t less(uint64_t from, uint64_t taken) { return from - std::min(from, taken); }
constexpr Duration kStreamWorksFor = std::chrono::milliseconds(20);

// The same bytes at the import's pace. Errors: kCancelled (the import rests), those of `stream`.
class RestingStream final : public BodyReader {
 public:
  RestingStream(const ImportTerm& term, std::unique_ptr<BodyReader> stream, uint64_t& bytes,
                TimePoint& worked_from)
      : term_(term), stream_(std::move(stream)), bytes_(bytes), worked_from_(worked_from) {}

  Task<Result<Blob>> next() override {
    if (term_.now() - worked_from_ > kStreamWorksFor) {
      co_await term_.pacer.rest(worked_from_);
      worked_from_ = term_.now();
    }
    CO_TRY(Blob piece, co_await stream_->next());
    const TimePoint before = term_.now();
    CO_TRY_STATUS(co_await term_.pacer.budget.take(piece.size()));
    worked_from_ = worked_from_ + (term_.now() - before);  // waiting is no work
    bytes_ += piece.size();
    co_return piece;
  }

 private:
  const ImportTerm& term_;
  const std::unique_ptr<BodyReader> stream_;
  uint64_t& bytes_;
  TimePoint& worked_from_;
};

}  // namespace

Task<Result<std::vector<ListedVersion>>> BodyJob::next_page(Walk& walk) {
  std::vector<ListedVersion> far;
  const auto next = claims_.all().lower_bound(walk.bucket);
  walk.done = next == claims_.all().end();
  if (walk.done) co_return far;
  if (next->first != walk.bucket) walk.bucket = next->first, walk.request = {};
  walk.request.bucket = OpenBucket(next->second);
  auto page = co_await term_.store.list_versions(walk.request, term_.soon());
  if (page.is(ErrorCode::kNoSuchBucket)) page = ListVersionsResult();
  if (!page) co_return std::unexpected(page.error());
  for (ListedVersion& version : page->versions)
    if (version.far) far.push_back(std::move(version));
  walk.request.key_marker = page->next_key, walk.request.version_marker = page->next_version;
  if (!page->truncated) walk.bucket += '\0';
  CO_TRY_STATUS(co_await term_.sleep(Duration(0)));
  co_return far;
}

Task<Result<rows::ImportCount>> BodyJob::count() {
  rows::ImportCount found;
  for (Walk walk; !walk.done;) {
    CO_TRY(const std::vector<ListedVersion> far, co_await next_page(walk));
    for (const ListedVersion& version : far)
      found.set_versions(found.versions() + 1),
          found.set_bytes(found.bytes() + version.object.size);
  }
  co_return found;
}

bool BodyJob::has_work() const {
  const rows::ImportState::Phase phase = term_.ledger.state.phase();
  return (phase == rows::ImportState::FOLLOWING || phase == rows::ImportState::OPEN) &&
         !term_.pacer.is_resting() && !term_.pacer.urgent;
}

Task<Status> BodyJob::wait_for_turn() {
  while (!has_work()) {
    CO_TRY_STATUS(co_await term_.sleep(kBodiesLookEvery));
  }
  co_return co_await term_.sleep(Duration(0));
}

Task<void> BodyJob::run() {
  const rows::ImportState& state = term_.ledger.state;
  TimePoint next;
  auto phase = state.phase();
  while (!term_.scope.stop_requested()) {
    // An import that rests still says what is left.
    const bool may_count =
        phase == rows::ImportState::FOLLOWING || phase == rows::ImportState::OPEN;
    if (std::exchange(phase, state.phase()) != state.phase()) next = {}, counted_ = false;
    const bool due = !counted_ || (state.far().versions() > 0 && has_work());
    if (!may_count || !due || term_.now() < next) {
      (void)co_await term_.sleep(kBodiesLookEvery);
      continue;
    }
    const TimePoint began = term_.now();
    const rows::ImportCount added = added_;
    const Result<rows::ImportCount> found = co_await count();
    const Duration counting = term_.now() - began;
    Status done;
    if (!found) done = std::unexpected(found.error());
    if (found) left_ = *found, added_before_ = added, counted_ = true;
    if (found) done = co_await pass();
    term_.ledger.note(ImportLedger::Part::kBodies, done);
    report();
    // What readers have fetched, or clients have removed, is gone after one more count.
    const bool nearly = failed_ == 0 && state.phase() == rows::ImportState::OPEN;
    const Duration pause = std::max(term_.settings.pass_pause, counting * kPausesPerCount);
    next = term_.now() + (!done || nearly ? kBodyRetryAfter : pause);
  }
}

Task<Status> BodyJob::pass() {
  rows::ImportState& state = term_.ledger.state;
  failed_ = 0, some_failed_.Clear();
  const bool any = left_.versions() > 0;
  for (Walk walk; any && !walk.done;) {
    CO_TRY_STATUS(co_await wait_for_turn());
    CO_TRY(const std::vector<ListedVersion> far, co_await next_page(walk));
    // In small parts, so that a change of the pace counts soon.
    for (size_t begin = 0; begin < far.size();) {
      const size_t at_once = term_.pacer.bodies_at_once();
      const size_t count = std::min(far.size() - begin, 16 * at_once);
      auto one = [&](size_t i) { return bring(walk.request.bucket, far[begin + i]); };
      CO_TRY_STATUS(co_await for_each_at_once(term_.runtime.loop, count, at_once, one));
      begin += count;
    }
  }
  state.set_failed_bodies(failed_), *state.mutable_some_failed_bodies() = some_failed_;
  co_return Status();
}

Task<Result<Fetched>> BodyJob::try_once(OpenBucket bucket, const ListedVersion& version) {
  TimePoint worked_from = term_.now();
  CO_TRY(VersionOrGrave now, co_await term_.store.linked().find(bucket, version.object.key,
                                                                version.order, term_.soon()));
  if (!now.version || !now.version->far()) co_return fail(ErrorCode::kNoSuchVersion);
  BodyFetcher::Order order{bucket, version.object.key, std::move(*now.version), term_.old, {}};
  order.filter = [this, &worked_from](std::unique_ptr<BodyReader> stream) {
    return std::make_unique<RestingStream>(term_, std::move(stream), bytes_, worked_from);
  };
  Result<Fetched> fetched = co_await term_.store.far().fetch(std::move(order));
  co_await term_.pacer.rest(worked_from);
  co_return fetched;
}

Task<Status> BodyJob::bring(OpenBucket bucket, ListedVersion version) {
  rows::ImportState& state = term_.ledger.state;
  const std::string& key = version.object.key;
  Result<Fetched> fetched = fail(ErrorCode::kCancelled);
  for (int tries = 0; tries < kBodyTriesMax;) {
    CO_TRY_STATUS(co_await wait_for_turn());
    fetched = co_await try_once(bucket, version);
    if (fetched || fetched.is(ErrorCode::kNoSuchVersion) || fetched.is(ErrorCode::kNoSuchBucket))
      break;
    // Before the switch the old store changes, and the names will follow it.
    if (fetched.is(ErrorCode::kStale) && state.phase() != rows::ImportState::OPEN) break;
    if (fetched.is(ErrorCode::kCancelled)) continue;
    // A store that is away fails all bodies alike, so that is no try of this one.
    const Result<OldKey> probe = co_await term_.old->look_up(bucket->name, false, key);
    Status away;
    if (!probe && !probe.is(ErrorCode::kInvalid)) away = std::unexpected(probe.error());
    if (fetched.is(ErrorCode::kNoSpace)) away = std::unexpected(fetched.error());
    term_.ledger.note(ImportLedger::Part::kBodies, away);
    if (away) ++tries;
    if (!fetched.is(ErrorCode::kStale)) {
      CO_TRY_STATUS(co_await term_.sleep(kBodyRetryAfter));
    }
  }
  term_.ledger.note(ImportLedger::Part::kBodies, Status());
  if (fetched) {
    rows::ImportCount& all = *state.mutable_fetched();
    all.set_versions(all.versions() + 1), all.set_bytes(all.bytes() + version.object.size);
    ++bodies_;
  }
  if (fetched && *fetched == Fetched::kUnproven) {
    state.set_unproven(state.unproven() + 1);
    name_failure(*state.mutable_some_unproven(), bucket->name, key,
                 "the data does not match the ETag");
  }
  if (fetched || fetched.is(ErrorCode::kNoSuchVersion)) {
    left_.set_versions(less(left_.versions(), 1));
    left_.set_bytes(less(left_.bytes(), version.object.size));
  } else if (!fetched.is(ErrorCode::kStale) || state.phase() == rows::ImportState::OPEN) {
    ++failed_;
    name_failure(some_failed_, bucket->name, key, fetched.error().message);
    if (failed_ > state.failed_bodies())
      state.set_failed_bodies(failed_), *state.mutable_some_failed_bodies() = some_failed_;
  }
  co_return Status();
}

void BodyJob::report() {
  rows::ImportState& state = term_.ledger.state;
  state.set_counted(counted_);
  if (counted_) {
    rows::ImportCount& far = *state.mutable_far();
    far.set_versions(left_.versions() + added_.versions() - added_before_.versions());
    far.set_bytes(left_.bytes() + added_.bytes() - added_before_.bytes());
  }
  if (bytes_ == 0 && bodies_ == 0 && state.bytes_per_second() == 0) since_ = term_.now();
  const auto ms = static_cast<uint64_t>(ms_of(term_.now() - since_));
  if (ms == 0 || (state.bytes_per_second() != 0 && term_.now() < since_ + kSpeedOver)) return;
  state.set_bytes_per_second(bytes_ * 1000 / ms), state.set_bodies_per_second(bodies_ * 1000 / ms);
  bytes_ = bodies_ = 0, since_ = term_.now();
}

}  // namespace covey
