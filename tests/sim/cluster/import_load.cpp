#include "tests/sim/cluster/import_load.h"

#include <algorithm>

namespace covey::sim {
namespace {

using namespace std::chrono_literals;
using ImportEnd = ImportKnobs::End;
using Evidence = OldLine::Evidence;

constexpr Duration kImportDeadline = 10s;
constexpr Duration kImportThinkMax = 1s;
constexpr Duration kImportLingerMax = 60s;
constexpr Duration kImportEndsWithin = 15min;
constexpr Duration kImportSettles = 15s;  // nodes that were cut off have compared their rows
constexpr size_t kImportClients = 3;
constexpr size_t kOldChangesMax = 150;
constexpr int kImportLooksMax = 5;

TimePoint import_deadline(Incarnation& at) { return at.clock().after(kImportDeadline); }

}  // namespace

ImportLoad::ImportLoad(World& world, SimRng rng)
    : world_(world),
      knobs_(world.knobs.import),
      rng_(rng),
      old_(world, rng_.split("old")),
      line_(world, old_, rng_.split("line")),
      way_back_(world, old_, line_, log_),
      strays_(world, old_, rng_.split("strays")),
      clients_(world, log_, rng_.split("clients")) {
  line_.on_describe = [this](Incarnation& at, OldName name) {
    return strays_.aim(at, std::move(name));
  };
  for (auto& node : world.nodes) {
    node->make_old_store = [this](Incarnation& from) { return line_.store_of(from); };
    node->make_plain_carrier = [this](Incarnation& from, CarrierDeps deps) {
      return way_back_.carrier_of(from, deps);
    };
  }
}

void ImportLoad::start() {
  scope_.spawn(write_there());
  scope_.spawn(operate());
}

void ImportLoad::stop() {
  scope_.request_stop();
  strays_.end();
  CHECK(world_.loop.run_until([this] { return scope_.running() == 0; }, kImportEndsWithin));
}

void ImportLoad::spawn_clients(Scope& scope) {
  if (!std::exchange(lingered_, true)) scope.spawn(linger());
}

Task<void> ImportLoad::linger() {
  const TimePoint until = world_.loop.after(kImportLingerMax);
  while (!ended_ && world_.good() && world_.loop.now() < until) co_await world_.loop.sleep(1s);
}

// False: it is time to stop.
Task<bool> ImportLoad::think() {
  const auto pause = static_cast<int64_t>(rng_.below(kImportThinkMax.count()));
  const bool go_on = co_await scope_.sleep(world_.loop, Duration(pause) + 1ms);
  co_return go_on ? world_.good() : false;
}

Task<void> ImportLoad::write_there() {
  for (size_t i = 0; i < kOldChangesMax && !log_.frozen(); ++i) {
    const bool go_on = co_await think();
    for (uint64_t left = 1 + rng_.below(3); go_on && left > 0 && !log_.frozen(); --left)
      old_.change();
    if (!go_on) break;
  }
}

void ImportLoad::freeze() {
  if (log_.frozen()) return;
  world_.trace.line("import: the old store's clients have stopped");
  strays_.end();
  log_.freeze(old_.all());
}

// ---- the operator

Task<Result<ImportStatus>> ImportLoad::status() {
  At at = world_.pick(rng_);
  if (!at) co_return fail(ErrorCode::kUnavailable, "no node serves");
  auto now = co_await at->imports().status(import_deadline(*at));
  if (at->dead()) co_return fail(ErrorCode::kUnavailable, "the node has died");
  if (!now) last_seen_ = to_string(now.error());
  if (!now) co_return now;
  const rows::ImportState& state = now->state;
  const std::string seen = fmt::format(
      "{} in term {}; request {} is {}, {} answered '{}'; {} far, {} and {} failed '{}'; '{}'",
      rows::ImportState::Phase_Name(state.phase()), state.term(), now->import->attempt(),
      rows::ImportRow::Action_Name(now->import->action()), state.answered(), state.refusal(),
      state.far().versions(), state.failed(), state.failed_bodies(),
      !state.some_failed().empty()          ? state.some_failed(0).error()
      : !state.some_failed_bodies().empty() ? state.some_failed_bodies(0).error()
                                            : "",
      state.error());
  if (std::exchange(last_seen_, seen) != seen) world_.trace.line("import: {}", seen);
  co_return now;
}

Task<bool> ImportLoad::begin() {
  rows::ImportRow row;
  row.set_owner("owner"), row.set_no_way_back(!knobs_.way_back), row.set_fast(knobs_.fast);
  row.set_minio(knobs_.follow), row.set_users(knobs_.follow);
  row.mutable_old()->set_bytes_per_second(knobs_.bytes_per_second);
  while (true) {
    const bool go_on = co_await think();
    if (!go_on) co_return false;
    At at = world_.pick(rng_);
    if (!at) continue;
    strays_.aim_at_start(*at);
    const Status done = co_await at->imports().start(row, import_deadline(*at));
    strays_.spare_start();
    last_seen_ = done ? "ok" : to_string(done.error());
    world_.trace.line("import: start at n{}: {}", at->number(), last_seen_);
    if (done && !at->dead()) co_return true;
    if (!done.is(ErrorCode::kAlreadyExists)) continue;
    const auto now = co_await status();
    if (now) co_return true;
  }
}

Task<bool> ImportLoad::reach(Phase phase) {
  waits_for_ = rows::ImportState::Phase_Name(phase);
  while (true) {
    const bool go_on = co_await think();
    if (!go_on) co_return false;
    const auto now = co_await status();
    if (now && now->state.phase() >= phase) co_return true;
  }
}

Task<void> ImportLoad::adjust(bool paused) {
  waits_for_ = paused ? "a pause" : "the end of a pause";
  rows::LinkRow old;
  old.set_paused(paused), old.set_bytes_per_second(knobs_.bytes_per_second);
  for (bool go_on = true; go_on; go_on = co_await think()) {
    At at = world_.pick(rng_);
    const ImportRef before = at ? at->imports().current() : nullptr;
    if (!before) continue;
    const Status done =
        co_await at->imports().adjust(before, old, knobs_.fast, import_deadline(*at));
    world_.trace.line("import: {} at n{}: {}", waits_for_, at->number(),
                      done ? "ok" : to_string(done.error()));
    if (done && !at->dead()) break;
  }
}

// False: it was refused. Errors: kCancelled (it is time to stop).
Task<Result<bool>> ImportLoad::request(Action action, bool force) {
  waits_for_ = rows::ImportRow::Action_Name(action);
  const bool ends = action == rows::ImportRow::FINISH || action == rows::ImportRow::CANCEL;
  uint64_t attempt = 0;
  for (bool go_on = true; go_on; go_on = co_await think()) {
    const auto now = co_await status();
    if (now.is(ErrorCode::kNotFound) && ends) co_return true;
    At at = world_.pick(rng_);
    if (!now || !at) continue;
    // A request whose answer was lost may have been carried out.
    const Phase phase = now->state.phase();
    if (action <= rows::ImportRow::SWITCH && phase >= rows::ImportState::OPEN) co_return true;
    if (action == rows::ImportRow::BACK && phase == rows::ImportState::CLOSED) co_return true;
    // After "the import was changed by another command", the operator repeats the request.
    const bool is_lost = std::max(now->import->attempt(), now->state.answered()) < attempt;
    if (is_lost || now->import->action() != action) attempt = 0;
    if (attempt > 0 && now->state.answered() >= attempt) {
      refusal_ = now->state.refusal();
      if (!ends || !refusal_.empty()) co_return refusal_.empty();
    }
    if (attempt > 0) continue;
    const auto sent = co_await at->imports().request(action, force, import_deadline(*at));
    world_.trace.line("import: {} at n{}: {}", waits_for_, at->number(),
                      sent ? "ok" : to_string(sent.error()));
    if (sent && !at->dead()) attempt = *sent;
    if (sent.is(ErrorCode::kInvalid) && action == rows::ImportRow::SWITCH) co_return false;
  }
  co_return fail(ErrorCode::kCancelled);
}

Task<bool> ImportLoad::insist(Action wanted) {
  for (bool go_on = true; go_on; go_on = co_await think()) {
    const Result<bool> done = co_await request(wanted);
    if (!done || *done) co_return done.has_value();
  }
  co_return false;
}

Task<bool> ImportLoad::switch_over() {
  for (bool go_on = true; go_on; go_on = co_await think()) {
    const Result<bool> prepared = co_await request(rows::ImportRow::PREPARE);
    if (!prepared) co_return false;
    if (!*prepared) continue;
    if (!log_.frozen() && rng_.chance(0.15)) {
      (void)co_await insist(rows::ImportRow::COPY);
      continue;
    }
    if (!log_.frozen()) {
      (void)co_await think();
      for (uint64_t left = rng_.below(4); left > 0; --left) old_.change();
      freeze();
      // Applications are pointed here, and wait for the opening.
      if (knobs_.early_clients) here_.spawn(clients_.run(scope_));
    }
    const Result<bool> open = co_await request(rows::ImportRow::SWITCH);
    if (!open || *open) co_return open.has_value();
  }
  co_return false;
}

Task<void> ImportLoad::work_here() {
  ++world_.counts.switches;
  waits_for_ = "the clients";
  if (!knobs_.early_clients && rng_.chance(0.5)) co_await look_at_all(false);
  if (!knobs_.early_clients && rng_.chance(0.3)) co_await compare();
  if (rng_.chance(0.5)) strays_.heal();
  for (size_t i = 0; i < kImportClients; ++i) here_.spawn(clients_.run(scope_));
  co_await here_.join();
  strays_.heal();
  if (knobs_.only_readers) co_await compare();
}

// It is refused while the old store hides an object, and succeeds once that is deleted there.
Task<bool> ImportLoad::finish() {
  // What the way back has removed there excuses a count that is too high.
  if (knobs_.way_back && line_.evidence() == Evidence::kCount) line_.delete_hidden();
  bool force = false;
  for (bool go_on = true; go_on; go_on = co_await think()) {
    const Result<bool> done = co_await request(rows::ImportRow::FINISH, force);
    if (done && *done && line_.evidence() != Evidence::kNone)
      world_.complain("import: it has finished, though the old store hides an object");
    if (!done || *done) co_return done.has_value();
    const bool differs = refusal_.starts_with("the source store may contain data");
    // Two kinds of deletes look like losses (docs/guide/migration.md): those that a link without
    // its changes never sends, and those whose graves have gone.
    force = differs && knobs_.way_back &&
            (world_.knobs.small_backlog || world_.knobs.links.short_graves);
    if (differs) line_.delete_hidden();
    // Bodies that are missing would else take their time.
    (void)co_await scope_.sleep(world_.loop, 3s);
  }
  co_return false;
}

Task<void> ImportLoad::operate() {
  bool go_on = co_await begin();
  if (go_on && (knobs_.end != ImportEnd::kCancel || rng_.chance(0.6)))
    go_on = co_await reach(rows::ImportState::FOLLOWING);
  for (uint64_t left = rng_.below(12); go_on && left > 0; --left) go_on = co_await think();
  if (go_on && knobs_.pauses) co_await adjust(true);
  if (go_on && knobs_.end != ImportEnd::kCancel) {
    go_on = co_await switch_over();
    if (go_on) co_await work_here();
  }
  if (go_on && knobs_.pauses) co_await adjust(false);
  if (go_on && knobs_.end == ImportEnd::kBack) {
    // Clients are at work while the buckets close.
    here_.spawn(clients_.run(scope_));
    go_on = co_await insist(rows::ImportRow::BACK);
    if (go_on) look_at_old_store();
  }
  co_await here_.join();
  const bool finishes = knobs_.end == ImportEnd::kFinish;
  if (go_on && finishes) go_on = co_await finish();
  if (go_on && !finishes) go_on = co_await insist(rows::ImportRow::CANCEL);
  freeze();
  strays_.heal();
  if (!go_on) co_return;
  world_.trace.line("import: it has ended, and the old store is switched off");
  line_.switch_off();
  if (!finishes) log_.cancelled();
  ended_ = true;
}

// ---- looking

// REQUIRES: no client has written here.
Task<void> ImportLoad::compare() {
  const bool hides = line_.evidence() != Evidence::kNone;
  bool found = false;
  const auto depth = world_.seed % 2 == 0 ? ImportCheck::Depth::kAll : ImportCheck::Depth::kSample;
  std::string cursor;
  do {
    At at = world_.pick(rng_);
    if (!at) co_return;
    auto step = co_await at->imports().check(cursor, depth, at->clock().after(1min));
    world_.trace.line("import: check at n{}: {}", at->number(),
                      step ? "ok" : to_string(step.error()));
    if (!step || at->dead()) co_return;
    world_.counts.compared += step->versions;
    for (const ImportCheck::Difference& one : step->differences) {
      const bool of_hidden =
          hides && (one.key == kHiddenKey || one.what.starts_with("the source store reports"));
      found = found || of_hidden;
      if (!of_hidden && one.what.find(kOldRefusal) == std::string::npos)
        world_.complain(fmt::format("import: the check says of {}/{} {:.50}: {}", one.bucket,
                                    one.key, one.version_id, one.what));
    }
    cursor = step->next;
  } while (!cursor.empty() && world_.good());
  if (hides && !found && world_.good())
    world_.complain("import: the check misses the object that the old store hides");
}

// `at_rest`: the import has ended, and every body is read.
Task<Status> ImportLoad::look_at_bucket(At at, std::string name, bool at_rest) {
  const KeptBucket& old = log_.buckets().at(name);
  const bool imported = !at_rest || knobs_.end == ImportEnd::kFinish;
  auto found = co_await at->objects().buckets().find(name, import_deadline(*at), Freshness::kNow);
  if (found.is(ErrorCode::kNoSuchBucket)) {
    for (const char* key : kOldKeys)
      if (imported || !log_.of_listing({{name, key}, world_.loop.now().ns}, {}).empty())
        world_.complain(fmt::format("import: the bucket {} is missing", name));
    co_return Status();
  }
  CO_TRY(const BucketRef bucket, std::move(found));
  if (at_rest && bucket->has_versions()) with_versions_.insert(bucket->id);
  const bool alike = bucket->versioning == old.versioning && bucket->lock.enabled == old.lock &&
                     bucket->created == old.created;
  if ((imported && !alike) || bucket->import.closed || (at_rest && !bucket->import.id.empty()))
    world_.complain(fmt::format("import: {} is closed, or has the wrong settings or date", name));
  if (at_rest && knobs_.end == ImportEnd::kCancel)
    world_.complain(fmt::format("import: {} stays after the import was cancelled", name));
  for (const char* key : kOldKeys) {
    CO_TRY(const SiteListing listing, co_await clients_.list(at, bucket, key));
    for (const SiteVersion& one : listing) {
      if (!at_rest || one.marker) continue;
      GetRequest request;
      request.bucket = bucket, request.key = key, request.version = one.info.version_id;
      CO_TRY_STATUS(co_await clients_.read(at, request));
      ++world_.counts.imported;
      request.part_number = one.info.parts;
      if (request.part_number == 0) continue;
      CO_TRY_STATUS(co_await clients_.read(at, request));
    }
  }
  co_return Status();
}

// Amid faults it gives up at the first error.
Task<void> ImportLoad::look_at_all(bool at_rest) {
  for (const auto& [name, bucket] : log_.buckets()) {
    Status done = fail(ErrorCode::kUnavailable, "no node serves");
    // A write that was in doubt may be settled between a listing and a read.
    for (int left = at_rest ? kImportLooksMax : 1; !done && left > 0; --left)
      if (At at = world_.pick(rng_)) done = co_await look_at_bucket(at, name, at_rest);
    if (!done && at_rest)
      world_.complain(fmt::format("import: {} cannot be read: {}", name, to_string(done.error())));
    if (!done) co_return;
  }
}

// After BACK each key there has what a client here could have read last.
void ImportLoad::look_at_old_store() {
  for (const auto& [name, bucket] : log_.buckets()) {
    for (const char* key : kOldKeys) {
      // A link that has lost its changes walks, and a key without versions leaves nothing to meet.
      if (world_.knobs.small_backlog && bucket.versioning == Versioning::kNever) continue;
      const ImportLog::Asked asked{{name, key}, world_.loop.now().ns};
      const std::string wrong = log_.of_way_back(asked, way_back_.current(asked.key));
      if (!wrong.empty())
        world_.complain(fmt::format("import: {}/{} in the old store: {}", name, key, wrong));
    }
  }
}

void ImportLoad::calm() {
  line_.calm();
  strays_.end();
}

void ImportLoad::check() {
  if (!std::exchange(checked_, true)) {
    (void)world_.loop.run_until([this] { return ended_ || !world_.good(); }, kImportEndsWithin);
    if (!ended_ && world_.good())
      world_.complain(fmt::format("import: it waits for {} for ever: {}", waits_for_, last_seen_));
    if (!world_.good()) return;
    world_.loop.run_for(std::max(strays_.arrived() - world_.loop.now(), Duration(0)) +
                        kImportSettles);
  }
  world_.loop.run(look_at_all(true));
}

}  // namespace covey::sim
