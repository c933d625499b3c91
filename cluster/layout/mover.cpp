#include "cluster/layout/mover.h"

#include <algorithm>

#include "base/async/backoff.h"
#include "base/async/beat.h"
#include "base/core/log.h"
#include "base/core/seeded_bug.h"
#include "store/merged/hint_rows.h"

namespace covey {
namespace {

constexpr Duration kIdle = std::chrono::milliseconds(500);
// Of one kind. The indexes of more large partitions would push each other out of memory. Between
// sites there is no limit, because a step mostly waits for round trips.
constexpr int kLongStepsAtOnce = 2;

const char* name_of(uint8_t kind) {
  constexpr const char* kNames[] = {"control tables", "rows", "settling", "blocks", "purge"};
  return kNames[kind];
}

bool flag(const std::vector<uint8_t>& flags, PartitionId partition, uint8_t which) {
  return partition < flags.size() && (flags[partition] & which) != 0;
}

}  // namespace

Task<Status> Mover::enter(std::vector<PartitionId> partitions) {
  entering_.insert(partitions.begin(), partitions.end());
  for (PartitionId p : partitions) {
    // A purge under way must not meet rows of the new tenure.
    while (running_.contains({Kind::kPurge, p}))
      co_await runtime_.clock.sleep(std::chrono::milliseconds(20));
    CO_TRY_STATUS(co_await data().purge_rows(p));
  }
  co_return Status();
}

Status Mover::adopted(const LayoutState& state) {
  state_ = std::make_shared<const LayoutState>(state);
  epoch_ = state.epoch;
  joint_ = state.joint();
  adopted_at_ = runtime_.clock.now();
  control_ = false;
  flags_.assign(state.current.partitions(), 0);
  losses_.assign(flags_.size(), 0);
  to_pull_.clear(), to_settle_.clear(), retries_.clear(), error_.clear(), entering_.clear();
  TRY(leaving_, load_leaving(kv_));
  if (joint_) {
    TRY(std::string kept, load_progress(kv_, epoch_));
    if (kept.size() == flags_.size()) flags_.assign(kept.begin(), kept.end());
    kept_ = flags_;
    const NodeId self = topology_.self();
    for (PartitionId p = 0; p < state.current.partitions(); ++p) {
      ReplicaSets sets = replica_sets(state, p);
      if (!sets.changes()) continue;
      if (has_node(sets.next, self)) to_pull_.push_back(p);
      if (has_node(sets.all(), self)) to_settle_.push_back(p);
    }
  }
  return {};  // wakes nobody: the state is not visible yet
}

void Mover::hear(const ChangeView& view) {
  if (view.epoch != epoch_ || !joint_) return;
  view_ = view;
  wake_.set();
}

// A loss withdraws the flag, or the next layout could begin on blocks that are gone.
bool Mover::has_blocks(PartitionId partition) const {
  return flag(flags_, partition, kBlocksHere) && losses_[partition] == data_->losses(partition);
}

NodeReport Mover::report() const {
  NodeReport report;
  report.epoch = epoch_;
  report.control = control_;
  report.partitions = flags_;
  for (const PartitionId p : to_pull_)
    if (!has_blocks(p)) report.partitions[p] &= static_cast<uint8_t>(~kBlocksHere);
  if (std::ranges::any_of(retries_, [](const auto& one) { return one.second.failures > 0; }))
    report.error = error_;
  return report;
}

size_t Mover::leaving() const {
  if (!state_ || state_->member(topology_.self())) return leaving_.size();
  // A node outside the layout may be switched off for good, and a hint may be the only copy of a
  // write. Unreadable hints must not count as delivered.
  PartitionSet left = partitions_with_hints(kv_).value_or(PartitionSet{0});
  left.insert(leaving_.begin(), leaving_.end());
  return left.size();
}

void Mover::start(Scope& scope) {
  CHECK(data_);
  for (size_t i = 0; i < kMovesAtOnce; ++i) scope.spawn(work(scope));
}

Task<void> Mover::work(Scope& scope) {
  while (!scope.stop_requested()) {
    Step step;
    if (!state_ || !take(step)) {
      wake_.reset();
      const Duration pause = joint_ || !leaving_.empty() ? kIdle : kBeat;
      (void)co_await wake_.wait_until(runtime_.clock, on_beat(runtime_.clock.now(), pause));
      continue;
    }
    const uint32_t epoch = epoch_;
    running_.insert(step);
    const uint64_t losses = data_->losses(step.partition);
    Status done = co_await execute(step);
    if (done && step.kind == Kind::kBlocks && epoch == epoch_) losses_[step.partition] = losses;
    if (done) done = co_await finish(step, epoch);
    running_.erase(step);
    if (!done && epoch == epoch_ && !scope.stop_requested()) failed(step, done.error());
  }
}

bool Mover::ready(const Step& step) const {
  if (running_.contains(step)) return false;
  auto retry = retries_.find(step);
  if (retry == retries_.end()) return true;
  if (retry->second.failures > 0) return retry->second.at <= runtime_.clock.now();
  const auto is_long = [&](const Step& other) {
    return other.kind == step.kind && retries_.contains(other) && retries_.at(other).failures == 0;
  };
  return topology_.has_distances() || std::ranges::count_if(running_, is_long) < kLongStepsAtOnce;
}

// Settled by whoever comes first among the live replicas; the others wait longer each.
bool Mover::mine_to_settle(PartitionId partition) const {
  Duration patience{0};
  for (const NodeId& node : replica_sets(*state_, partition).all()) {
    if (node == topology_.self()) return runtime_.clock.now() - adopted_at_ >= patience;
    if (topology_.alive(node)) patience += kSettlePatience;
  }
  return false;
}

// Rows first, since every partition's settling waits for them; blocks, the bulk, last.
bool Mover::take(Step& step) {
  auto visible = topology_.layout();
  if (!visible || visible->epoch != epoch_) return false;
  if (joint_) {
    step = {Kind::kControl, 0};
    if (!control_ && ready(step) && state_->next->find(topology_.self())) return true;
    for (PartitionId p : to_pull_) {
      step = {Kind::kRows, p};
      if (!flag(flags_, p, kRowsHere) && ready(step)) return true;
    }
    for (PartitionId p : to_settle_) {
      step = {Kind::kSettle, p};
      bool due = view() && flag(view_.partitions, p, kRowsThere);
      if (due && !flag(view_.partitions, p, kSettled) && !flag(flags_, p, kSettled) &&
          ready(step) && mine_to_settle(p))
        return true;
    }
    for (PartitionId p : to_pull_) {
      step = {Kind::kBlocks, p};
      bool due = flag(flags_, p, kRowsHere) &&
                 (flag(flags_, p, kSettled) || (view() && flag(view_.partitions, p, kSettled)));
      if (due && !has_blocks(p) && ready(step)) return true;
    }
    return false;
  }
  const Duration grace = SEEDED_BUG("layout-purge-at-once") ? Duration(0) : kPurgeAfter;
  if (runtime_.clock.now() - adopted_at_ < grace) return false;
  for (PartitionId p : leaving_) {
    step = {Kind::kPurge, p};
    if (!entering_.contains(p) && ready(step)) return true;
  }
  return false;
}

Task<Status> Mover::execute(Step step) {
  const TimePoint rows_by = runtime_.clock.after(rows_within_);
  const TimePoint blocks_by = runtime_.clock.after(kBlocksWithin);
  switch (step.kind) {
    case Kind::kControl:
      co_return co_await data_->catch_up_control(runtime_.clock.after(kRowsWithin));
    case Kind::kRows: co_return co_await data_->catch_up_rows(step.partition, rows_by);
    case Kind::kSettle: co_return co_await data_->settle(step.partition, rows_by);
    case Kind::kBlocks: co_return co_await data_->catch_up_blocks(step.partition, blocks_by);
    case Kind::kPurge: break;
  }
  CO_TRY_STATUS(co_await data_->purge_blocks(step.partition, blocks_by));
  // It may be on its way back; then its rows will be live ones.
  if (entering_.contains(step.partition) || !leaving_.contains(step.partition)) co_return Status();
  co_return co_await data_->purge_rows(step.partition);
}

Task<Status> Mover::finish(Step step, uint32_t epoch) {
  if (epoch != epoch_) co_return Status();
  retries_.erase(step);
  if (step.kind == Kind::kControl) {
    control_ = true;
    co_return Status();
  }
  if (step.kind == Kind::kPurge) {
    leaving_.erase(step.partition);
    if (leaving_.empty()) log_info("finished deleting data that moved to other nodes");
    co_return co_await store_leaving(kv_, leaving_);
  }
  uint8_t what = step.kind == Kind::kRows     ? kRowsHere
                 : step.kind == Kind::kSettle ? kSettled
                                              : kBlocksHere;
  kept_[step.partition] |= what;
  std::string bytes(kept_.begin(), kept_.end());
  CO_TRY_STATUS(co_await store_progress(kv_, epoch, std::move(bytes)));
  if (epoch != epoch_) co_return Status();
  flags_[step.partition] |= what;
  wake_.set();
  co_return Status();
}

void Mover::failed(const Step& step, const Error& error) {
  constexpr Backoff kRetry{std::chrono::milliseconds(300), std::chrono::seconds(20)};
  Retry& retry = retries_[step];
  if (error.code == ErrorCode::kTimeout) {  // it got on, and there is more
    retry = {runtime_.clock.now(), 0};
    return;
  }
  const Duration pause = kRetry.pause(retry.failures++);
  retry.at = runtime_.clock.after(pause);
  std::string what = name_of(static_cast<uint8_t>(step.kind));
  error_ = what + " of partition " + std::to_string(step.partition) + ": " + to_string(error);
  log_debug("{}; retrying in {} ms", error_, ms_of(pause));
}

}  // namespace covey
