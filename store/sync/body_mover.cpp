#include "store/sync/body_mover.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/async/together.h"
#include "base/async/work_budget.h"
#include "base/core/codec.h"
#include "base/core/human.h"
#include "base/core/seeded_bug.h"
#include "proto/protocol.h"
#include "store/meta/node_rows.h"
#include "store/register/entry.h"

namespace covey {
namespace {

constexpr Duration kCommitNoticeWithin = std::chrono::milliseconds(100);
constexpr size_t kMovedAtStopMax = 4 * BodyArrivals::kBatchBodies;
constexpr size_t kSweepPagesPerStep = 64;
// A sweep frees no space until the metadata file is compacted, which needs space itself.
constexpr uint64_t kSweepFreeBytesMin = kGiB, kSweepFreeShareMin = 20;

Task<Status> move_body(SegmentStore& segments, BlockKey key, std::string bytes) {
  WriteBatch batch;
  batch.erase(body_row_key(key.home, key.id.version));
  batch.use_reserve();
  if (SEEDED_BUG("body-erased-before-moved"))
    (void)co_await segments.index().kv().write(std::exchange(batch, {}));
  const Status moved =
      co_await segments.put(key, BlockOwner(), Blob::own(std::move(bytes)), std::move(batch));
  // The version has been reclaimed. Its row is erased next, unless the object has come back.
  co_return moved.is(ErrorCode::kStale) ? Status() : moved;
}

// The write that has filled the batch completes its step first.
Task<void> wake_later(Loop& loop, Jobs::Running& job) {
  co_await loop.yield();
  job.wake();
}

}  // namespace

void BodyMover::start(Jobs& jobs, Scope& scope, Duration pause) {
  Job job;
  job.name = "small-objects";
  job.pass = [this](Scope& running) { return pass(running); };
  job.pause = every(pause);
  job.due = [this] { return is_enabled() && (arrivals_.size() > 0 || is_sweeping()); };
  job.finish = [this] { return finish(); };
  job.progress = [this] {
    JobProgress progress;
    if (is_enabled() && !is_arbiter() && arrivals_.size() > 0)
      progress.doing = human_count(arrivals_.size(), "object") + " waiting to move into segments";
    if (swept_ > 0 && is_sweeping())
      progress.doing = fmt::format("{} moved out of the metadata store, now in partition {} of {}",
                                   human_count(swept_, "object"), sweep_.partition + 1,
                                   topology_.layout()->current.partitions());
    return progress;
  };
  Jobs::Running& running = jobs.start(scope, std::move(job));
  arrivals_.on_full_batch = [this, &scope, &running] {
    scope.spawn(wake_later(runtime_.loop, running));
  };
}

bool BodyMover::is_enabled() const { return topology_.layout()->level >= kMovedBodiesLevel; }

bool BodyMover::is_arbiter() const { return topology_.layout()->is_arbiter(topology_.self()); }

// An arbiter's sweep waits until it becomes a data node.
bool BodyMover::is_sweeping() const {
  if (is_arbiter()) return false;
  return sweep_.repeats || sweep_.partition < topology_.layout()->current.partitions();
}

Task<Status> BodyMover::pass(Scope& scope) {
  if (!is_enabled()) co_return Status();
  if (!is_loaded_) {
    CO_TRY_STATUS(co_await load_sweep());
  }
  if (is_arbiter()) {
    arrivals_.drop(arrivals_.size());
    repeat_sweep();
    co_return Status();
  }
  WorkBudget budget(runtime_, Work::kBlocks, &scope, {.rest_max = std::chrono::milliseconds(500)});
  while (!scope.stop_requested()) {
    // During a sweep, new bodies wait for a full batch.
    Status moved;
    if (!is_sweeping() || arrivals_.has_full_batch())
      moved = co_await await_and_move_arrivals(scope);
    // After a crash, only a sweep would find the bodies that folds have written meanwhile.
    if (std::exchange(arrivals_.overflowed, false) || (!moved && arrivals_.has_full_batch()))
      repeat_sweep();
    if (!moved) co_return moved;
    if (!is_sweeping() && arrivals_.has_full_batch()) continue;
    if (!is_sweeping()) break;
    budget.begin();
    CO_TRY_STATUS(co_await sweep_step());
    (void)co_await budget.rest();
  }
  // Locations are journaled without a sync, and no later write may come to flush them.
  co_return co_await kv_.durable(kv_.visible_version());
}

// A clean stop folds the journal, so the next start would not see these bodies arrive.
Task<void> BodyMover::finish() {
  arrivals_.on_full_batch = {};
  if (!is_enabled() || !is_loaded_) co_return;
  (void)co_await move_arrivals(std::min(arrivals_.size(), kMovedAtStopMax), nullptr);
  if (arrivals_.has_full_batch() || arrivals_.overflowed) repeat_sweep();
}

void BodyMover::repeat_sweep() {
  if (!std::exchange(sweep_.repeats, true)) (void)save_sweep();
}

Task<Status> BodyMover::await_and_move_arrivals(Scope& scope) {
  const size_t count = arrivals_.size();
  if (count == 0) co_return Status();
  (void)co_await scope.sleep(runtime_.clock, kCommitNoticeWithin);
  co_return co_await move_arrivals(count, &scope);
}

Task<Status> BodyMover::move_arrivals(size_t count, const Scope* scope) {
  while (count > 0 && !(scope && scope->stop_requested())) {
    std::vector<BodyRow> batch = arrivals_.next_batch(count);
    const size_t taken = batch.size();
    CO_TRY_STATUS(co_await outcome_of(move(std::move(batch))));
    arrivals_.drop(taken), count -= taken;
    co_await runtime_.loop.yield();
  }
  co_return Status();
}

bool BodyMover::awaits_commit(const BodyRow& body) const {
  if (body.head_key.empty() || SEEDED_BUG("body-moved-uncommitted")) return false;
  const Result<std::optional<KvValue>> head = kv_.get(body.head_key);
  if (head && !*head) return false;
  const Result<EntryView> entry = head ? view_entry((*head)->bytes) : fail(head.code());
  return !entry || !entry->committed;
}

Task<Result<size_t>> BodyMover::move(std::vector<BodyRow> bodies) {
  // An arbiter would hand such a block over and drop it. Hints keep their bodies, too.
  std::erase_if(bodies, [this](const BodyRow& body) {
    const ReplicaSets sets = replica_sets(*topology_.layout(), body.partition);
    return !sets.keeps_blocks(topology_.self());
  });
  std::vector<std::pair<const BodyRow*, std::string>> ready;
  std::vector<BodyRow> waiting;
  co_await kv_.load([&] {
    ready.clear(), waiting.clear();
    for (const BodyRow& body : bodies) {
      // Kv reports a damaged row, which must not hold up the others.
      auto row = kv_.get(body_row_key(body.partition, body.version)).value_or(std::nullopt);
      if (!row || !is_movable_body(row->bytes.size())) continue;
      if (awaits_commit(body)) {
        waiting.push_back(body);
        continue;
      }
      ready.emplace_back(&body, std::move(row->bytes));
      // A put that waited for these would lose its place in the order.
      (void)blocks_.segments().index().refused(body.version);
      (void)blocks_.segments().index().has_record({body.partition, {body.version, 0}});
    }
  });
  std::vector<Task<Status>> moves;
  moves.reserve(ready.size());
  for (auto& [body, bytes] : ready)
    moves.push_back(
        move_body(blocks_.segments(), {body->partition, {body->version, 0}}, std::move(bytes)));
  CO_TRY_STATUS(co_await together(std::move(moves)));
  for (BodyRow& body : waiting) arrivals_.add(std::move(body));
  co_return ready.size();
}

Task<Status> BodyMover::sweep_step() {
  const uint32_t partitions = topology_.layout()->current.partitions();
  const bool is_at_start =
      sweep_.partition == 0 && sweep_.position.table == 0 && sweep_.position.after.empty();
  if (is_at_start || sweep_.partition >= partitions) sweep_ = {};
  Sweep next = sweep_;
  std::vector<BodyRow> bodies;
  size_t bytes = 0;
  for (size_t pages = 0; pages < kSweepPagesPerStep && next.partition < partitions &&
                         bodies.size() < BodyArrivals::kBatchBodies &&
                         bytes < BodyArrivals::kBatchBytes;) {
    NamedBlocks names(kv_, next.partition, std::move(next.position));
    CO_TRY(const NamedBlocks::Some some, co_await names.read_next());
    for (const NamedBlocks::Named& body : some.bodies)
      if (body.is_committed)
        bodies.push_back({next.partition, body.id.version}), bytes += body.bytes;
    next.position = names.done() ? NamedBlocks::Position() : names.position();
    next.partition += names.done() ? 1 : 0;
    pages += next.position.after.empty() ? 0 : 1;
  }
  const Blocks::Usage usage = blocks_.usage();
  const uint64_t free_min = std::min(kSweepFreeBytesMin, usage.total_bytes / kSweepFreeShareMin);
  if (!bodies.empty() && usage.free_bytes < free_min)
    co_return fail(ErrorCode::kNoSpace,
                   fmt::format("small objects stay in the metadata store until the data "
                               "directories have {} of free space",
                               human_size(free_min)));
  CO_TRY(const size_t moved, co_await move(std::move(bodies)));
  swept_ += moved;
  sweep_ = std::move(next);
  co_return save_sweep();
}

Task<Status> BodyMover::load_sweep() {
  CO_TRY(const std::optional<KvValue> row,
         co_await kv_.read([this] { return kv_.get(node_row_key(kBodySweepRow)); }));
  is_loaded_ = true;
  if (!row) co_return Status();
  Reader r(row->bytes);
  Sweep saved;
  saved.repeats = r.u8() != 0, saved.partition = r.u32(), saved.position.table = r.u8();
  saved.position.after = r.rest();
  if (r.ok() && saved.position.table < kNamingTables.size()) sweep_ = std::move(saved);
  co_return Status();
}

Status BodyMover::save_sweep() {
  std::string value;
  Writer w(value);
  w.u8(sweep_.repeats ? 1 : 0), w.u32(sweep_.partition);
  w.u8(static_cast<uint8_t>(sweep_.position.table)), w.raw(sweep_.position.after);
  WriteBatch batch;
  batch.put(node_row_key(kBodySweepRow), std::move(value));
  return kv_.write_deferred(std::move(batch));
}

}  // namespace covey
