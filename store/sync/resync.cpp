#include "store/sync/resync.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/core/log.h"
#include "proto/protocol.h"
#include "store/sync/changed_blocks.h"

namespace covey {

namespace {

constexpr Duration kStep = std::chrono::seconds(5);
constexpr size_t kFewDue = 4;  // partitions that need no comparing of digests first
// The logs of a partition that is being written are read this much more often, while its changed
// rows are still in memory.
constexpr int kLogReadsPerPause = 10;
// They are also read after about 250 writes, which bounds what a crash leaves to compare.
constexpr uint64_t kChangesPerLogRead = 512;
// An empty partition moves no data. It only waits for round trips, so many are checked at once.
constexpr size_t kEmptyAtOnce = 16;
// Blocks that are lost for good are looked for until their objects are deleted. The pause is this
// multiple of the time that a try takes.
constexpr int kRefetchRests = 20;

constexpr int64_t kObjectsPerPause = 100'000, kPausesMax = 12;

// nullopt while they are not counted.
std::optional<int64_t> objects_in(UsageRows& usage, PartitionId partition) {
  const auto buckets = usage.of(partition);
  if (!buckets) return std::nullopt;
  int64_t objects = 0;
  for (const auto& [bucket, used] : *buckets) objects += used.objects;
  return objects;
}

}  // namespace

Duration comparison_pause(Duration usual, int64_t objects) {
  return usual * std::clamp<int64_t>(objects / kObjectsPerPause, 1, kPausesMax);
}

Resync::Resync(Runtime runtime, Kv& kv, RowSync& rows, RegisterService& registers,
               ControlStore& control, const Topology& topology, ResyncSettings settings)
    : runtime_(runtime),
      kv_(kv),
      rows_(rows),
      registers_(registers),
      control_(control),
      topology_(topology),
      settings_(settings) {}

Resync::Progress Resync::progress() const {
  Progress progress;
  progress.partitions = states_.size();
  progress.to_purge = left_.size();
  for (const auto& [partition, state] : states_) {
    progress.behind += state.behind ? 1 : 0;
    progress.rows_left += state.left;
    if (state.behind && progress.why.empty()) progress.why = state.why;
  }
  return progress;
}

std::optional<TimePoint> Resync::compared(PartitionId partition) const {
  auto at = states_.find(partition);
  return at == states_.end() ? std::nullopt : at->second.verified;
}

bool Resync::behind(PartitionId partition) const {
  auto at = states_.find(partition);
  return at == states_.end() || at->second.behind;
}

std::map<PartitionId, uint64_t> Resync::large_partitions() const {
  std::map<PartitionId, uint64_t> large;
  for (const auto& [partition, state] : states_)
    if (state.follows_logs) large[partition] = state.size;
  return large;
}

uint64_t Resync::size_of(PartitionId partition) const {
  const int64_t objects = objects_in(registers_.acceptor().usage(), partition).value_or(0);
  return static_cast<uint64_t>(objects) + (block_bytes ? block_bytes(partition) / kMiB : 0);
}

bool Resync::replica_of(PartitionId partition) const {
  std::shared_ptr<const LayoutState> layout = topology_.layout();
  return layout && replicas_of(topology_, partition).self_in;
}

Job Resync::job() {
  Job job;
  job.name = "resync";
  job.pass = [this](Scope& scope) { return look(scope); };
  job.pause = every(settings_.tick);
  job.finish = [this] { return end_work(); };
  job.progress = [this] {
    Progress now = progress();
    JobProgress progress;
    if (now.behind > 0)
      progress.doing = fmt::format("{} of {} partitions may be out of date{}{}", now.behind,
                                   now.partitions, now.why.empty() ? "" : ": ", now.why);
    else if (running_ > 0)
      progress.doing = "comparing partitions with other replicas";
    return progress;
  };
  return job;
}

// What is due is worked on beside it: the next look does not wait for that.
Task<Status> Resync::look(Scope& scope) {
  co_await kv_.load([this] {
    if (topology_.layout() && topology_.layout()->epoch != epoch_) (void)left_.find();
  });
  follow_layout();
  follow_peers();
  follow_connections();
  follow_time();
  co_await bring_missed();
  co_await compare_roots();
  co_await check_resting();
  co_await trim_logs();
  if (save_checkpoint && topology_.layout()) (void)co_await save_checkpoint();
  if (topology_.has_distances() && next_due(false)) co_await registers_.acceptor().usage().load();
  if (scope.stop_requested()) co_return Status();
  while (running_ < settings_.at_once && next_due(false)) {
    ++running_;
    work_.spawn(worker(false));
  }
  while (running_empty_ < kEmptyAtOnce && topology_.has_distances() && next_due(true)) {
    ++running_empty_;
    work_.spawn(worker(true));
  }
  const bool settled = runtime_.clock.now() - adopted_ >= settings_.purge_after;
  if (settled && running_ == 0) co_await left_.purge(work_);
  co_return Status();
}

Task<void> Resync::end_work() {
  rows_.stop();
  work_.request_stop();
  co_await work_.join();
}

// ---- what is to be done

void Resync::follow_layout() {
  std::shared_ptr<const LayoutState> layout = topology_.layout();
  if (!layout || layout->epoch == epoch_) return;
  epoch_ = layout->epoch;
  adopted_ = runtime_.clock.now();
  for (PartitionId p = 0; p < layout->current.partitions(); ++p) {
    if (replica_of(p)) {
      // A replica of the next layout begins to copy; those of both need not, but compare.
      State& state = states_[p];
      state.due = state.blocks_due = true;
      state.not_before = state.refetch_at = TimePoint();
      roots_due_ = true;
      continue;
    }
    states_.erase(p);
  }
  left_.update();
}

// A peer that comes back may know what this node missed, whichever of both was away.
void Resync::follow_peers() {
  std::set<NodeId> now;
  const std::set<NodeId> known = std::exchange(members_, {});
  for (const NodeId& node : all_members(topology_).others) {
    members_.insert(node);
    if (topology_.alive(node)) now.insert(node);
  }
  std::vector<NodeId> back;
  for (const NodeId& node : now)
    if (!alive_.contains(node)) back.push_back(node);
  alive_ = std::move(now);
  for (const NodeId& node : back) {
    for (auto& [partition, state] : states_) {
      const Replicas replicas = replicas_of(topology_, partition);
      // A node that is just joining starts empty.
      const bool joins = !known.contains(node) && !has_node(replicas.sets.current, node);
      if (joins || !replicas.has(node)) continue;
      state.due = state.behind = state.blocks_due = true;
      ++state.disturbed;
      state.not_before = TimePoint{};
      state.blocks_since.reset();
      roots_due_ = true;
    }
    work_.spawn(sync_control(node));
  }
}

// Gossip does not notice a quick restart or a short break of the line. But rows and their notices
// are lost with the old connection, and a comparison in between leaves that peer out.
void Resync::follow_connections() {
  std::map<NodeId, uint64_t> before = std::exchange(connections_, {});
  for (const NodeId& node : alive_) {
    const uint64_t connection = connections_[node] = rows_.connection(node);
    const bool is_new = connection != 0 && connection != before[node];
    if (is_new) rows_.tell_reconnected(node);
    if (!rows_.has_reconnected(node) && !is_new) continue;
    for (auto& [partition, state] : states_)
      if (replicas_of(topology_, partition).has(node)) state.reconnected = true;
  }
}

void Resync::follow_time() {
  const TimePoint now = runtime_.clock.now();
  const bool distant = has_distant_member(topology_);
  for (auto& [partition, state] : states_) {
    if (state.pass && !state.pass->rows_done) continue;
    const Duration age = now - (state.pass ? state.pass->rows_ended : state.compared);
    const uint64_t changes = registers_.replica().changes(partition) - state.changes;
    const bool changed = changes > 0;
    if (state.follows_logs && !state.pass && changes >= kChangesPerLogRead) state.due = true;
    // Comparing costs traffic between sites, so check_resting() stands in for it.
    state.rests = distant && state.comparisons_owed == 0 && state.verified && !changed;
    Duration pause = comparison_pause(settings_.every, static_cast<int64_t>(state.size));
    if (state.follows_logs) pause = settings_.every / (changed ? kLogReadsPerPause : 1);
    if (state.rests) pause = settings_.every * kPausesMax;
    if (age >= pause || (state.reconnected && age >= settings_.after_reconnect)) state.due = true;
    if (!state.pass && now >= state.refetch_at && has_all_blocks && !has_all_blocks(partition))
      state.due = state.blocks_due = true;
  }
}

// A partition that has become large gets its logs soon. Without them a crash costs a full
// comparison.
Task<void> Resync::follow_growth() {
  std::vector<PartitionId> changed;
  for (const auto& [partition, state] : states_)
    if (state.size < settings_.large_from && !state.pass &&
        registers_.replica().changes(partition) != state.changes)
      changed.push_back(partition);
  for (const PartitionId partition : changed) {
    const uint64_t size = co_await kv_.read([&] { return size_of(partition); });
    const auto state = states_.find(partition);
    if (state != states_.end() && size >= settings_.large_from) state->second.due = true;
  }
}

Task<void> Resync::trim_logs() {
  if (runtime_.clock.now() - logs_trimmed_ < settings_.every / kLogReadsPerPause) co_return;
  co_await follow_growth();
  ChangeLog& log = change_log_of(kv_);
  const std::vector<PartitionId> partitions = log.partitions();
  for (const PartitionId partition : partitions) {
    const uint64_t size = co_await kv_.read([&] { return size_of(partition); });
    const Replicas replicas = replicas_of(topology_, partition);
    log.keep_readers(partition, replicas.self_in ? replicas.all : std::vector<NodeId>(), size);
  }
  const Result<bool> more = co_await log.trim();
  if (!more.value_or(false)) logs_trimmed_ = runtime_.clock.now();
}

Task<void> Resync::sync_control(NodeId node) {
  Status synced = co_await control_.sync_with(node);
  if (!synced)
    log_debug("cannot synchronize users, keys and settings with {}: {}", short_name(node),
              to_string(synced.error()));
}

// Rows that others said are committed, and that never came.
Task<void> Resync::bring_missed() {
  MissedRows::Taken fresh = registers_.acceptor().missed().take();
  for (PartitionId partition : fresh.overflow) {
    auto state = states_.find(partition);
    if (state != states_.end()) state->second.due = true;
  }
  // What came in the last round had its time.
  std::vector<CommitNotice> ripe;
  if (runtime_.clock.now() - missed_since_ >= settings_.missed_after) {
    ripe = std::exchange(missed_, {});
    missed_since_ = runtime_.clock.now();
  }
  if (missed_.size() + fresh.rows.size() <= kMissedMax)
    missed_.insert(missed_.end(), fresh.rows.begin(), fresh.rows.end());
  std::map<PartitionId, std::vector<CommitNotice>> lacking;
  for (CommitNotice& row : ripe) {
    auto lacks = co_await kv_.read([&] { return registers_.acceptor().lacks(row); });
    if (lacks && *lacks && replica_of(row.key.partition))
      lacking[row.key.partition].push_back(std::move(row));
  }
  for (auto& [partition, rows] : lacking) {
    auto left = co_await rows_.bring(partition, std::move(rows), runtime_.clock.after(kStep));
    if (left && *left == 0) continue;
    auto state = states_.find(partition);
    if (state != states_.end()) state->second.due = true;
  }
}

// The replicas of each partition whose rows are those of this node. It takes one message per peer.
Task<Resync::SameRoots> Resync::same_roots(std::vector<PartitionId> partitions, Compare what) {
  SameRoots same;
  for (PartitionId partition : partitions) same[partition].push_back(topology_.self());
  std::set<NodeId> ask = alive_;
  for (const NodeId& node : ask) {
    std::vector<PartitionId> shared;
    for (PartitionId partition : partitions)
      if (replicas_of(topology_, partition).has(node)) shared.push_back(partition);
    if (shared.empty()) continue;
    auto equal = co_await rows_.same_roots(node, shared, runtime_.clock.after(kStep), what);
    // After a timeout the peer may still be reading, and another request would add to that.
    if (!equal && !equal.is(ErrorCode::kTimeout)) roots_due_ = true;
    if (!equal) continue;
    for (size_t i = 0; i < shared.size(); ++i)
      if ((*equal)[i]) same[shared[i]].push_back(node);
  }
  co_return same;
}

// A partition may be unchanged here only because it has missed the writes.
Task<void> Resync::check_resting() {
  if (runtime_.clock.now() - resting_checked_ < settings_.every) co_return;
  resting_checked_ = runtime_.clock.now();
  std::vector<PartitionId> by_rows, by_logs;
  for (const auto& [partition, state] : states_)
    if (state.rests && by_rows.size() + by_logs.size() < kRootsMax)
      (state.follows_logs ? by_logs : by_rows).push_back(partition);
  SameRoots same = co_await same_roots(std::move(by_rows), Compare::kAllRows);
  SameRoots unchanged = co_await same_roots(std::move(by_logs), Compare::kChanges);
  same.merge(unchanged);
  for (const auto& [partition, nodes] : same) {
    const auto state = states_.find(partition);
    if (state != states_.end() && nodes.size() < replicas_of(topology_, partition).all.size())
      state->second.due = true;
  }
}

// Most partitions are the same after a short absence.
Task<void> Resync::compare_roots() {
  if (!std::exchange(roots_due_, false)) co_return;
  co_await registers_.acceptor().usage().load();
  std::vector<PartitionId> due;
  for (const auto& [partition, state] : states_) {
    if (!state.due || !state.behind || state.pass || due.size() == kRootsMax) continue;
    // A digest reads all rows of its partition within one message.
    if (size_of(partition) < settings_.large_from) due.push_back(partition);
  }
  if (due.size() <= kFewDue) co_return;
  const SameRoots same = co_await same_roots(std::move(due), Compare::kAllRows);
  if (topology_.layout()->epoch != epoch_) co_return;
  for (const auto& [partition, nodes] : same) {
    auto state = states_.find(partition);
    if (state == states_.end()) continue;
    const Replicas replicas = replicas_of(topology_, partition);
    if (!replicas.sets.quorum(nodes)) continue;
    state->second.behind = false;
    state->second.left = 0;
    // Its attachments and blocks are looked at in the course of things.
    if (nodes.size() == replicas.all.size() && !state->second.blocks_due) state->second.due = false;
  }
}

// ---- doing it

// Partitions that are behind come first, and among equals the one that has waited longest.
std::optional<PartitionId> Resync::next_due(bool only_empty) const {
  const TimePoint now = runtime_.clock.now();
  std::optional<PartitionId> next;
  std::pair<bool, TimePoint> best;
  for (const auto& [partition, state] : states_) {
    if ((!state.due && !state.pass) || state.running || now < state.not_before) continue;
    const std::pair rank(!state.behind, state.not_before);
    if (next && rank >= best) continue;
    if (only_empty && (state.behind || !state.blocks_due ||
                       objects_in(registers_.acceptor().usage(), partition) != 0))
      continue;
    next = partition, best = rank;
  }
  return next;
}

Task<void> Resync::worker(bool only_empty) {
  while (!work_.stop_requested()) {
    std::optional<PartitionId> partition = next_due(only_empty);
    if (!partition) break;
    states_[*partition].running = true;
    co_await work(*partition);
    if (save_checkpoint) (void)co_await save_checkpoint();
  }
  --(only_empty ? running_empty_ : running_);
}

// Errors: kTimeout (it continues in the next turn), others (the partition is not caught up).
Task<Status> Resync::work_on_rows(PartitionId partition, Pass& pass) {
  const uint64_t size = co_await kv_.read([&] { return size_of(partition); });
  const Compare what = size < settings_.large_from ? Compare::kAllRows : Compare::kChanges;
  const auto report = co_await rows_.catch_up(partition, runtime_.clock.after(settings_.work),
                                              &pass.comparison, what);
  // A replica whose log is gone may have lost or regained blocks, too.
  if (report && report->peers_by_log < report->peers_done && changed_blocks)
    changed_blocks->forget(partition);
  if (report.is(ErrorCode::kTimeout)) co_return std::unexpected<Error>(report.error());
  const auto at = states_.find(partition);
  if (at == states_.end())
    co_return fail(ErrorCode::kStale, "this node is no longer a replica of the partition");
  State& state = at->second;
  if (report) state.left = report->left;
  state.why = report ? report->why : to_string(report.error());
  if (!report || !report->caught_up()) co_return fail(ErrorCode::kUnavailable, state.why);
  state.why.clear();
  state.follows_logs = what == Compare::kChanges && report->peers_with_log == report->peers_done;
  if (state.disturbed == pass.disturbed) state.behind = false;
  // A head may have come without its moved body, which no other node owes to this one.
  const uint64_t changes = registers_.replica().changes(partition);
  const bool may_lack_bodies = std::exchange(state.block_changes, changes) != changes &&
                               !state.follows_logs &&
                               topology_.layout()->level >= kMovedBodiesLevel;
  if (report->rows_pulled > 0 || may_lack_bodies) state.blocks_due = true;
  pass.rows_done = true, pass.complete = report->complete();
  pass.collected = state.follows_logs;
  pass.rows_ended = runtime_.clock.now();
  co_return Status();
}

// Errors: as work_on_rows(). REQUIRES: the partition has a state.
Task<Status> Resync::work_on_blocks(PartitionId partition, Pass& pass) {
  State& state = states_.at(partition);
  ChangedBlocks* const changes = state.follows_logs ? changed_blocks : nullptr;
  // The cursor has to keep up with the log. A new one needs all blocks and all replicas.
  if (changes && (changes->has_cursor(partition) || (pass.complete && has_all_blocks(partition))))
    state.blocks_due = true;
  if (state.blocks_due && catch_up_blocks) {
    const TimePoint deadline = runtime_.clock.after(settings_.work);
    const TimePoint since = state.blocks_since.value_or(runtime_.clock.now());
    state.blocks_since = since;
    Status brought = fail(ErrorCode::kTimeout);
    while (brought.is(ErrorCode::kTimeout) && runtime_.clock.now() < deadline &&
           !work_.stop_requested()) {
      const TimePoint until = runtime_.clock.after(kBlocksTurn);
      Task<Status> turn = changes ? changes->catch_up(partition, until, since)
                                  : catch_up_blocks(partition, until, since);
      brought = co_await std::move(turn);
    }
    CO_TRY_STATUS(std::move(brought));
  }
  pass.blocks_done = true;
  const auto at = states_.find(partition);
  if (at == states_.end()) co_return Status();
  at->second.blocks_since.reset();
  if (at->second.disturbed == pass.disturbed) at->second.blocks_due = false;
  co_return Status();
}

Task<void> Resync::work(PartitionId partition) {
  const uint32_t epoch = topology_.layout()->epoch;
  auto at = states_.find(partition);
  std::shared_ptr<Pass> pass = at->second.pass;
  // Rows need not wait for hours of blocks: blocks and tombstones keep their own positions.
  if (!pass || pass->epoch != epoch || (pass->rows_done && at->second.due)) {
    pass = at->second.pass = std::make_shared<Pass>();
    pass->began = runtime_.clock.now(), pass->epoch = epoch, pass->disturbed = at->second.disturbed;
    // Whatever makes it due from here on needs another pass.
    at->second.due = at->second.reconnected = false;
  }
  Status done;
  if (!pass->rows_done) done = co_await work_on_rows(partition, *pass);
  if (done && !pass->blocks_done) done = co_await work_on_blocks(partition, *pass);
  const bool caught_up = done.has_value();
  bool paused = done.is(ErrorCode::kTimeout);
  if (!done && !paused)
    log_debug("partition {} has not caught up: {}", partition, to_string(done.error()));
  if (pass->complete && !pass->collected) {
    const TimePoint until = runtime_.clock.after(settings_.work);
    const auto collected = co_await rows_.collect_tombstones(partition, until);
    pass->collected = !collected.is(ErrorCode::kTimeout);
    paused = paused || (caught_up && !pass->collected);
  }
  const uint64_t size = co_await kv_.read([&] { return size_of(partition); });
  at = states_.find(partition);
  if (at == states_.end() || at->second.pass != pass) co_return;
  State& state = at->second;
  state.running = false;
  if (paused) {
    state.not_before = runtime_.clock.now();
    co_return;
  }
  state.pass.reset();
  if (!caught_up) state.due = true;
  // What a new layout has interrupted is tried again at once: the node is not healthy until then.
  if (!caught_up && topology_.layout()->epoch == epoch)
    state.not_before = runtime_.clock.after(settings_.retry);
  if (caught_up) {
    state.verified = pass->began, state.compared = runtime_.clock.now();
    const uint64_t changes = registers_.replica().changes(partition);
    const bool changed = std::exchange(state.changes, changes) != changes || !pass->complete;
    state.comparisons_owed = changed ? kWalksToCollect : std::max(state.comparisons_owed - 1, 0);
  }
  if (caught_up && has_all_blocks && !has_all_blocks(partition)) {
    const Duration rest = kRefetchRests * (state.compared - pass->began);
    state.refetch_at = state.compared + std::min(std::max(rest, settings_.retry), settings_.every);
  }
  state.size = size;
}

}  // namespace covey
