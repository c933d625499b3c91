#include "features/import/core/service.h"

#include <fmt/core.h>

#include "features/import/core/check.h"
#include "features/import/core/run.h"
#include "features/import/core/state_table.h"
#include "proto/protocol.h"
#include "store/objects/buckets/step.h"

namespace covey {
namespace {

constexpr Duration kImportJobEvery = std::chrono::seconds(1);
constexpr Duration kHeldLooksEvery = std::chrono::milliseconds(100);
constexpr size_t kHeldRequestsMax = 2000;

// Empty: the request fits the phase.
const char* why_not_now(rows::ImportRow::Action action, const ImportStatus& now) {
  using Row = rows::ImportRow;
  using State = rows::ImportState;
  const State::Phase phase = now.state.phase();
  const bool cancels = now.import->action() == Row::CANCEL && now.state.refusal().empty();
  if (phase >= State::ENDING || cancels) return "the import is ending";
  const bool closed = phase <= State::FOLLOWING;
  const bool gone_back = phase == State::CLOSING || phase == State::CLOSED;
  if (action == Row::CANCEL)
    return closed || phase == State::CLOSED ? ""
                                            : "the switch has already taken place; run `covey "
                                              "import back` first to roll back to the source store";
  if (action == Row::BACK)
    return closed ? "there is nothing to roll back before the switch; to end the import, run "
                    "`covey import cancel`"
                  : "";
  if (gone_back) return "the import has been rolled back; to end it, run `covey import cancel`";
  if (action == Row::FINISH)
    return closed ? "the switch has not taken place yet; run `covey import switch` first" : "";
  if (!closed) return "the switch has already taken place";
  if (action == Row::COPY) return "";
  if (phase == State::NAMES)
    return "the metadata has not been fully copied yet; run `covey import status --wait` to wait "
           "for it";
  const bool prepared = now.import->action() == Row::PREPARE || now.import->action() == Row::SWITCH;
  return action == Row::PREPARE || prepared
             ? ""
             : "the switch has not been prepared; run `covey import switch` again";
}

}  // namespace

ImportService::ImportService(Deps deps) : deps_(std::move(deps)) {
  deps_.store.far().awaited_bytes = deps_.settings.awaited_bytes;
  deps_.store.far().old_store = [this](const BucketState& bucket) -> std::shared_ptr<OldStore> {
    const ImportRef now = current();
    return now && now->id() == bucket.import.id ? shared_old_store() : nullptr;
  };
}

std::shared_ptr<OldStore> ImportService::make(const rows::ImportRow& import) {
  if (stopping_ || !deps_.make_old_store) return nullptr;
  std::erase_if(made_, [](const auto& one) { return one.expired(); });
  std::shared_ptr<OldStore> old = deps_.make_old_store(import);
  made_.push_back(old);
  return old;
}

std::shared_ptr<OldStore> ImportService::shared_old_store() {
  const ImportRef now = current();
  if (!now || !shared_of_ || !has_same_way(*now, *shared_of_)) shared_ = now ? make(*now) : nullptr;
  shared_of_ = now;
  return shared_;
}

void ImportService::end_waiting() {
  waits_ = false;
  if (run_) run_->stop();
}

void ImportService::request_stop() {
  end_waiting();
  stopping_ = true;
  for (const std::weak_ptr<OldStore>& one : std::exchange(made_, {}))
    if (const std::shared_ptr<OldStore> old = one.lock()) old->interrupt();
}

// ---- running the import

bool ImportService::is_first() const {
  return deps_.registers.streams().first(import_state_key(deps_.topology, "").partition);
}

Job ImportService::job() {
  Job job;
  job.name = "import";
  job.pass = [this](Scope&) { return run(); };
  job.pause = every(kImportJobEvery);
  job.due = [this] {
    if (!current()) shared_.reset(), shared_of_.reset();
    return waits_ && deps_.make_old_store && current() && is_first();
  };
  return job;
}

Task<Status> ImportService::run() {
  const ImportRef import = current();
  std::shared_ptr<OldStore> old = import && waits_ ? make(*import) : nullptr;
  if (!old) co_return Status();
  ImportRun::Deps deps{deps_.runtime, deps_.registers, deps_.topology, deps_.store, deps_.links,
                       deps_.events,  deps_.table,     deps_.settings, deps_.self,  {}};
  deps.is_first = [this] { return is_first(); };
  ImportRun term(std::move(deps), import, std::move(old));
  run_ = &term;
  Status done = co_await term.run();
  run_ = nullptr;
  co_return done;
}

// ---- for operators

Task<Result<std::vector<OldBucket>>> ImportService::ask_buckets(const rows::ImportRow& import,
                                                                TimePoint deadline) {
  const std::shared_ptr<OldStore> old = make(import);
  if (!old) co_return fail(ErrorCode::kUnavailable, "this node is shutting down");
  Clock& clock = deps_.runtime.clock;
  const TimerId late = clock.schedule(deadline, [&old] { old->interrupt(); });
  Result<std::vector<OldBucket>> theirs = co_await old->buckets();
  clock.cancel(late);
  co_await deps_.runtime.loop.yield();  // it may be in the middle of its interrupt()
  if (theirs) co_return theirs;
  if (theirs.is(ErrorCode::kCancelled))
    co_return fail(ErrorCode::kInvalid, "the source store is not responding; check its address");
  co_return fail(ErrorCode::kInvalid, theirs.error().message);
}

Task<Result<std::string>> ImportService::may_start(rows::ImportRow import, TimePoint deadline) {
  if (deps_.topology.layout()->level < kImportLevel)
    co_return fail(
        ErrorCode::kNotImplemented,
        "some nodes are running a release that does not support imports; upgrade them first");
  CO_TRY_STATUS(co_await deps_.table.confirm(deadline));
  if (current())
    co_return fail(ErrorCode::kAlreadyExists,
                   "another import is in progress; see `covey import status`");
  if (!import.no_way_back() && deps_.links.table().find(kImportName))
    co_return fail(ErrorCode::kAlreadyExists,
                   "a replication link named `import` already exists, and rollback requires that "
                   "name; remove the link first");
  CO_TRY(std::string id, co_await next_import_id(deps_.registers, deps_.topology, deadline));
  CO_TRY(const std::vector<BucketRef> ours, co_await deps_.store.buckets().all(deadline));
  CO_TRY(const std::vector<OldBucket> theirs, co_await ask_buckets(import, deadline));
  std::set<std::string> wanted;
  for (const OldBucket& bucket : theirs)
    if (is_wanted(import, bucket.name)) wanted.insert(bucket.name);
  for (const std::string& name : import.buckets())
    if (!wanted.contains(name))
      co_return fail(
          ErrorCode::kInvalid,
          fmt::format(
              "bucket {} does not exist in the source store or is not visible to this access key",
              name));
  for (const BucketRef& bucket : ours)
    if (wanted.contains(bucket->name) && bucket->import.id != id)
      co_return fail(
          ErrorCode::kAlreadyExists,
          fmt::format("bucket {} already exists in this cluster, and an import can only create new "
                      "buckets. Delete it, or select the other buckets with --bucket",
                      bucket->name));
  co_return id;
}

Task<Status> ImportService::start(rows::ImportRow import, TimePoint deadline) {
  CO_TRY(std::string id, co_await may_start(import, deadline));
  import.set_name(kImportName), import.set_id(std::move(id));
  import.set_created_ms(deps_.runtime.clock.wall_now().ms);
  import.clear_action(), import.clear_attempt(), import.clear_force();
  co_return co_await deps_.table.put(std::move(import), deadline);
}

Task<Result<ImportStatus>> ImportService::status(TimePoint deadline) {
  CO_TRY_STATUS(co_await deps_.table.confirm(deadline));
  ImportStatus now{current(), {}};
  if (!now.import)
    co_return fail(ErrorCode::kNotFound,
                   "no import is in progress; start one with `covey import minio`");
  CO_TRY(now.state, co_await read_import_state(deps_.registers,
                                               import_state_key(deps_.topology, now.import->id()),
                                               step(deps_.runtime.clock, deadline)));
  co_return now;
}

Task<Status> ImportService::adjust(ImportRef before, rows::LinkRow old, bool fast,
                                   TimePoint deadline) {
  rows::ImportRow import = *before;
  *import.mutable_old() = std::move(old);
  import.set_fast(fast);
  return deps_.table.replace(std::move(before), std::move(import), deadline);
}

Task<Result<uint64_t>> ImportService::request(rows::ImportRow::Action action, bool force,
                                              TimePoint deadline) {
  CO_TRY(const ImportStatus now, co_await status(deadline));
  const bool again = action == now.import->action() &&
                     now.import->attempt() > now.state.answered() && force == now.import->force();
  if (again) co_return now.import->attempt();
  if (const std::string why = why_not_now(action, now); !why.empty())
    co_return fail(ErrorCode::kInvalid, why);
  rows::ImportRow import = *now.import;
  const uint64_t attempt = std::max(import.attempt(), now.state.answered()) + 1;
  import.set_action(action), import.set_force(force), import.set_attempt(attempt);
  Status stored = co_await deps_.table.replace(now.import, std::move(import), deadline);
  // The command repeats the request after this error, instead of abandoning a switch.
  if (stored.is(ErrorCode::kConflict)) stored.error().code = ErrorCode::kUnavailable;
  CO_TRY_STATUS(std::move(stored));
  co_return attempt;
}

Task<Result<ImportCheck>> ImportService::check(std::string cursor, ImportCheck::Depth depth,
                                               TimePoint deadline) {
  CO_TRY(ImportStatus now, co_await status(deadline));
  const std::shared_ptr<OldStore> old = shared_old_store();
  if (!old) co_return fail(ErrorCode::kUnavailable, "this node is shutting down");
  const CheckedImport import{deps_.runtime, deps_.store, *old, std::move(now), &deps_.links, depth};
  Result<ImportCheck> result = co_await check_import(import, std::move(cursor));
  co_await deps_.runtime.loop.yield();
  co_return result;
}

// ---- for clients

Task<Result<BucketRef>> ImportService::wait_until_open(BucketRef bucket) {
  Clock& clock = deps_.runtime.clock;
  Buckets& buckets = deps_.store.buckets();
  const TimePoint end = clock.after(deps_.settings.hold);
  while (true) {
    CO_TRY(bucket, co_await buckets.find(bucket->name, clock.after(kStepTimeout), Freshness::kNow));
    if (!bucket->import.closed) co_return bucket;
    const ImportRef now = current();
    if (!now || now->id() != bucket->import.id) break;
    const bool switches =
        now->action() == rows::ImportRow::PREPARE || now->action() == rows::ImportRow::SWITCH;
    if (!switches || !waits_ || clock.now() >= end || held_ >= kHeldRequestsMax)
      co_return closed_for_import(*bucket);
    ++held_;
    // The more requests wait, the less often each one asks.
    co_await clock.sleep(kHeldLooksEvery * static_cast<int64_t>(1 + held_ / 200));
    --held_;
  }
  // A node whose term was over may have made the bucket after the import had ended.
  CO_TRY_STATUS(co_await deps_.table.confirm(clock.after(kStepTimeout)));
  const ImportRef now = current();
  const bool unreadable = !now && deps_.control.get("imports", kImportName);
  if (unreadable || (now && now->id() == bucket->import.id)) co_return closed_for_import(*bucket);
  // The row of an import that has not ended may be on a node that is away.
  CO_TRY(const std::string unended,
         co_await next_import_id(deps_.registers, deps_.topology, clock.after(kStepTimeout)));
  if (unended == bucket->import.id) co_return closed_for_import(*bucket);
  Buckets::SettingsChange release = [id = bucket->import.id](auto& settings) {
    if (settings.contains(kImportSetting) && parse_bucket_import(settings[kImportSetting]).id == id)
      forget_import(settings);
    return Status();
  };
  co_return co_await buckets.change_settings(bucket->name, std::move(release),
                                             clock.after(kStepTimeout));
}

}  // namespace covey
