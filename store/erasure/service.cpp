#include "store/erasure/service.h"

#include <fmt/format.h>

#include "base/core/codec.h"
#include "base/core/human.h"
#include "base/core/log.h"
#include "base/core/round.h"
#include "base/core/seeded_bug.h"
#include "gossip/ring/columns.h"
#include "store/block/block_loads.h"
#include "store/block/block_rows.h"
#include "store/erasure/version_pages.h"
#include "store/meta/node_rows.h"
#include "store/meta/range_scan.h"
#include "store/quorum/replicas.h"

namespace covey {
namespace {

constexpr Duration kErasureLookEvery = std::chrono::seconds(2);
constexpr WorkLimits kErasureLimits{.rest_max = std::chrono::seconds(2),
                                    .gather = std::chrono::milliseconds(50)};
// A count takes a 20th of the time, or a 200th while it only serves `covey status`.
constexpr int kPausesPerCount = 20, kIdlePausesPerCount = 200;
constexpr Duration kFirstIdleCountWithin = std::chrono::hours(24);
constexpr size_t kRowsForgottenAtOnce = 1024;
constexpr size_t kPreparedMax = 256;
constexpr uint64_t kPreparedBytesMax = 128 * kMiB;
constexpr size_t kCodingHintsMax = 1024;
constexpr Duration kAwaitOthersMin = std::chrono::minutes(1);
constexpr Duration kCompactionStep = std::chrono::seconds(10);  // it frees a segment in less
constexpr uint64_t kLowSpaceShare = 8;                          // of the disks is free

constexpr std::string_view kCodableRow = "codable-bytes";

void save_codable_bytes(Kv& kv, uint64_t bytes) {
  std::string value;
  Writer(value).u64(bytes);
  WriteBatch batch;
  batch.put(node_row_key(kCodableRow), std::move(value));
  (void)kv.write_unlogged(std::move(batch));
}

void take_off(uint64_t& bytes, uint64_t some) { bytes -= std::min(bytes, some); }

}  // namespace

ErasureService::ErasureService(Deps deps)
    : deps_(deps),
      classes_(deps.tables),
      copies_(deps.runtime, deps.kv, deps.peers, deps.topology, deps.blocks.segments().index()),
      budget_(deps.runtime, covey::Work::kErasure, &deps.scope, kErasureLimits),
      coder_(deps.runtime, deps.kv, deps.peers, deps.topology, deps.blocks, budget_) {
  deps.peers.serve(PeerService::kErasure, *this);
  classes_.on_change([this] { changed_ = true, budget_.set_open(!classes_.is_paused()); });
}

Task<Result<PeerMessage>> ErasureService::serve(NodeId, PeerMessage request) {
  CO_TRY(ErasureMessage message, decode_erasure_message(request.head));
  const BlockIndex& index = deps_.blocks.segments().index();
  PeerMessage reply;
  switch (message.kind) {
    case ErasureMessage::Kind::kHasColumn: {
      CO_TRY_STATUS(deps_.blocks.segments().watch().check_measured());
      for (const Coding& one : message.codings)
        co_await load_version(index, message.home, one.version);
      for (const Coding& one : message.codings)
        reply.head += coder_.has_column(message.home, message.epoch, one) ? '1' : '0';
      co_return reply;
    }
    case ErasureMessage::Kind::kAllHave:
      if (hints_.size() < kCodingHintsMax) hints_.push_back(std::move(message));
      co_return reply;
    case ErasureMessage::Kind::kCopyClasses: {
      CO_TRY_STATUS(co_await copies_.keep(message.home, message.copies));
      co_return reply;
    }
  }
  co_return fail(ErrorCode::kInvalid, "unknown erasure coding message type; upgrade this node");
}

ErasureFigures ErasureService::figures() const {
  ErasureFigures sum;
  for (PartitionId home = 0; home < counted_.size(); ++home) {
    const ErasureFigures& one = counted_[home];
    sum.freed_bytes += one.freed_bytes, sum.codable_bytes += one.codable_bytes;
    sum.to_free_bytes += one.to_free_bytes, sum.to_undo_bytes += one.to_undo_bytes;
    sum.to_move_bytes += one.to_move_bytes, sum.column_bytes += one.column_bytes;
    if (one.coded_bytes == 0) continue;
    const auto state = deps_.topology.layout();
    size_t live = 0, down = 0, narrow_down = 0;
    for (const NodeId& node : state->current.replicas(home)) {
      const bool is_live = deps_.topology.alive(node);
      ++(is_live ? live : down);
      const uint8_t column = column_of(state->current, home, node).value_or(0);
      if (!is_live && column < all_columns(ErasureCode::kNarrow)) ++narrow_down;
    }
    // Rounded up, so that the shares of all replicas never add up to less than the whole.
    const uint64_t shares = std::max<uint64_t>(live, 1);
    sum.coded_bytes += divide_up(one.coded_bytes, shares);
    sum.to_convert_bytes += divide_up(one.to_convert_bytes, shares);
    const uint64_t converted = one.coded_bytes - std::min(one.coded_bytes, one.to_convert_bytes);
    const bool is_wide = code_of(state->current) == ErasureCode::kWide;
    if (narrow_down > 0) sum.at_risk_bytes += is_wide ? one.to_convert_bytes : converted;
    if (down > 1) sum.at_risk_bytes += is_wide ? converted : one.to_convert_bytes;
  }
  return sum;
}

JobProgress ErasureService::progress() const {
  const ErasureFigures now = figures();
  JobProgress progress;
  progress.paused = classes_.is_paused();
  const std::pair<uint64_t, const char*> parts[] = {
      {now.freed_bytes, "freed by erasure coding"},
      {now.to_free_bytes, "left to free"},
      {now.to_convert_bytes, "to convert"},
      {now.to_undo_bytes, "of full copies to restore"},
      {now.to_move_bytes, "to move to slow disks"}};
  for (const auto& [bytes, what] : parts)
    if (bytes > 0)
      progress.doing +=
          fmt::format("{}{} {}", progress.doing.empty() ? "" : ", ", human_size(bytes), what);
  if (now.to_free_bytes + now.to_convert_bytes + now.to_undo_bytes > 0 && !waits_.empty())
    progress.doing += "; " + waits_;
  return progress;
}

Job ErasureService::job() {
  Job job;
  job.name = "classes";
  job.pass = [this](Scope&) { return pass(); };
  job.pause = every(kErasureLookEvery);
  job.due = [this] {
    return has_changed() || deps_.runtime.clock.now() >= next_pass_ ||
           (!hints_.empty() && !classes_.is_paused());
  };
  job.progress = [this] { return progress(); };
  job.warns = true;
  return job;
}

bool ErasureService::has_changed() const {
  const Layout& layout = deps_.topology.layout()->current;
  return changed_ || (coverage().is_possible() &&
                      (layout.copies != replicas_ || layout.tolerance != tolerance_));
}

Task<Status> ErasureService::pass() {
  budget_.begin();
  budget_.set_open(!classes_.is_paused());
  const bool is_due = has_changed() || deps_.runtime.clock.now() >= next_pass_;
  const auto state = deps_.topology.layout();
  changed_ = false, replicas_ = state->current.copies, tolerance_ = state->current.tolerance;
  if (is_due) failed_ = Status(), waits_.clear(), slow_is_full_ = is_full_ = is_ahead_ = false;
  Status done = co_await follow_hints();
  if (done && is_due) done = co_await count_and_work();
  prepared_.clear(), prepared_bytes_ = lead_bytes_ = 0;
  if (!done && !done.is(ErrorCode::kCancelled)) co_return done;
  co_return failed_;
}

Task<Status> ErasureService::count_and_work() {
  const TimePoint began = deps_.runtime.clock.now();
  any_ = classes_.of_any();
  next_pass_ =
      began + deps_.pause * (any_ == StorageProfile() ? kIdlePausesPerCount / kPausesPerCount : 1);
  const bool is_first = counted_.empty();
  const uint64_t codable_before = figures().codable_bytes;
  // The first layout with columns comes a moment after the first class is coded.
  if (any_.coded && !deps_.blocks.coverage().is_possible()) next_pass_ = began + kErasureLookEvery;
  counted_.resize(deps_.topology.layout()->current.partitions());
  // A count reads the whole block index. An estimate is not worth that after every power cut.
  if (is_first && any_ == StorageProfile() && !deps_.blocks.coverage().is_possible()) {
    const auto saved =
        co_await deps_.kv.read([this] { return deps_.kv.get(node_row_key(kCodableRow)); });
    const std::chrono::seconds delay(deps_.blocks.segments().index().live_bytes() / kMiB);
    if (saved && *saved && delay.count() > 0) {
      counted_.front().codable_bytes = Reader((*saved)->bytes).u64();
      next_pass_ = began + std::min<Duration>(delay, kFirstIdleCountWithin);
      co_return Status();
    }
  }
  for (PartitionId home = 0; home < counted_.size(); ++home) {
    CO_TRY_STATUS(note(co_await visit(home, false)));
  }
  if (const uint64_t codable = figures().codable_bytes; is_first || codable != codable_before)
    save_codable_bytes(deps_.kv, codable);
  co_await copies_.tell();
  const int pauses = any_ == StorageProfile() ? kIdlePausesPerCount : kPausesPerCount;
  next_pass_ = std::max(next_pass_, began + pauses * (deps_.runtime.clock.now() - began));
  period_ = next_pass_ - began;
  for (PartitionId home = 0; home < counted_.size() && !classes_.is_paused(); ++home) {
    const ErasureFigures& left = counted_[home];
    if (left.to_free_bytes + left.to_convert_bytes + left.to_undo_bytes + left.to_move_bytes == 0)
      continue;
    CO_TRY_STATUS(note(co_await visit(home, true)));
  }
  coder_.compact_thinned();
  co_return Status();
}

// One version or partition must not hold up the others. Errors: kCancelled.
Status ErasureService::note(Status done) {
  if (done || done.is(ErrorCode::kCancelled)) return done;
  log_debug("postponing the conversion of an object's data: {}", to_string(done.error()));
  const bool needs_operator = done.is(ErrorCode::kNoSpace) || done.is(ErrorCode::kIo);
  if (needs_operator && failed_) failed_ = std::move(done);
  return {};
}

Result<ErasureService::Work> ErasureService::look_at(PartitionId home, const VersionId& version,
                                                     const WantedProfile& wanted) {
  const SegmentStore& segments = deps_.blocks.segments();
  const ErasureCode code = code_of(deps_.topology.layout()->current);
  ErasureFacts facts{
      wanted, {}, coverage().rows(home, version), code, coverage().column(home, code), any_.coded};
  TRY(facts.blocks, segments.index().blocks_of(home, version));
  Work work;
  work.plan = plan_erasure(facts);
  work.coding = {version, work.plan.blocks, work.plan.slow, code};
  work.is_cut = facts.rows.is_cut(), work.has_blocks = !facts.blocks.empty();
  work.was_prepared = facts.rows[code].has_value();
  // What is about to be cut down moves then.
  if (!work.plan.slow || !segments.has_slow_dirs() || work.plan.step == ErasurePlan::Step::kCode)
    return work;
  for (const BlockIndex::Listed& one : facts.blocks)
    if (segments.options().tier_of(one.dir) == Tier::kFast) work.to_move_bytes += one.bytes;
  return work;
}

// Work counts as at least a byte, so that its partition is visited.
void ErasureService::Work::add_to(ErasureFigures& figures) const {
  (is_cut ? figures.freed_bytes : figures.codable_bytes) += plan.saved_bytes();
  if (is_cut) {
    figures.coded_bytes += plan.data_bytes, figures.column_bytes += plan.column_bytes;
    figures.unpaired_bytes += plan.unpaired_bytes;
  }
  if (plan.converts)
    figures.to_convert_bytes += std::max<uint64_t>(plan.data_bytes, 1);
  else if (plan.step == ErasurePlan::Step::kCode)
    figures.to_free_bytes += std::max<uint64_t>(is_cut ? 0 : plan.saved_bytes(), 1);
  if (plan.step == ErasurePlan::Step::kUndo)
    figures.to_undo_bytes += std::max<uint64_t>(is_cut ? plan.saved_bytes() : 0, 1);
  figures.to_move_bytes += to_move_bytes;
}

// A node that has only the row of a version may never hear that the version was dropped, because
// the search for orphans follows blocks. One that has blocks hears it hours later, and would hold
// up a conversion until then. Without the rows a node needs more blocks, never fewer.
// Such versions are removed from `unused`, because nothing can be done with what is left of them.
Task<Status> ErasureService::forget_gone(PartitionId home, std::map<VersionId, Work>& unused) {
  StripeRestorer& restorer = deps_.blocks.restorer();
  for (auto next = unused.begin(); next != unused.end() && why_no_coding(home).empty();) {
    std::vector<BlockId> some;
    for (; next != unused.end() && some.size() < kPreparedMax; ++next)
      some.push_back({next->first, 0});
    const TimePoint deadline = deps_.runtime.clock.after(kAwaitOthersMin);
    CO_TRY(std::vector<BlockId> gone, co_await restorer.lost_of(home, some, deadline));
    const std::vector<BlockId> given_back = co_await restorer.given_back_of(home, some, deadline);
    gone.insert(gone.end(), given_back.begin(), given_back.end());
    for (const BlockId& id : gone) {
      WriteBatch batch;
      for (const ErasureCode code : kErasureCodes) Coverage::forget(batch, home, id.version, code);
      CO_TRY_STATUS(deps_.kv.write_unlogged(std::move(batch)));
      unused.erase(id.version);
    }
  }
  co_return Status();
}

Task<Status> ErasureService::visit(PartitionId home, bool works) {
  const Replicas replicas = replicas_of(deps_.topology, home);
  if (!replicas.self_keeps_blocks) co_return co_await forget_rows_of(home);
  auto is_live = [this](const NodeId& node) { return deps_.topology.alive(node); };
  bool tells = !works && *std::find_if(replicas.all.begin(), replicas.all.end(), is_live) ==
                             deps_.topology.self();
  ErasureFigures fresh;
  VersionPages pages(deps_.runtime.loop, deps_.scope, deps_.kv, deps_.blocks, home);
  for (bool more = true; more; tells = false) {
    WantedProfiles profiles;
    CO_TRY(more, co_await pages.next(profiles));
    ProfileWalk walk(deps_.runtime.loop, deps_.kv, classes_, copies_, home, profiles, tells);
    if (any_ != StorageProfile() && (tells || !profiles.empty())) {
      CO_TRY_STATUS(co_await walk.run(deps_.scope));
    }
    size_t seen = 0;
    std::map<VersionId, Work> unused;
    for (const auto& one : profiles) {
      if (++seen % kPreparedMax == 0) co_await deps_.runtime.loop.yield();
      if (has_changed() || deps_.scope.stop_requested()) co_return fail(ErrorCode::kCancelled);
      CO_TRY(const Work work,
             co_await deps_.kv.read([&] { return look_at(home, one.first, one.second); }));
      if (!one.second.named && (!work.has_blocks || work.plan.step != ErasurePlan::Step::kNothing))
        unused.emplace(one.first, work);
      else
        work.add_to(fresh);
      if (!works) continue;
      CO_TRY_STATUS(co_await work_on(home, work));
    }
    if (!works) {
      CO_TRY_STATUS(note(co_await forget_gone(home, unused)));
    }
    for (const auto& one : unused) one.second.add_to(fresh);
  }
  if (works) co_return co_await cut_prepared(home);
  if (!can_have_columns(deps_.topology.layout()->current, home)) fresh.codable_bytes = 0;
  counted_[home] = fresh;
  co_return Status();
}

std::string ErasureService::why_no_coding(PartitionId home) const {
  const auto state = deps_.topology.layout();
  if (state->joint()) return "waiting for the layout change to finish";
  for (const NodeId& node : state->current.replicas(home))
    if (!deps_.topology.alive(node)) return "waiting for node " + state->current.find(node)->name;
  return {};
}

Task<Status> ErasureService::work_on(PartitionId home, Work work) {
  ErasureFigures& left = counted_[home];
  const ErasurePlan& plan = work.plan;
  if (plan.step == ErasurePlan::Step::kUndo && !is_full_ && !deps_.topology.layout()->joint()) {
    const Status undone = co_await coder_.undo(home, work.coding);
    is_full_ = undone.is(ErrorCode::kNoSpace);
    ErasureFigures share;
    if (undone) work.add_to(share);
    take_off(left.to_undo_bytes, share.to_undo_bytes),
        take_off(left.freed_bytes, share.freed_bytes);
    take_off(left.coded_bytes, share.coded_bytes), take_off(left.column_bytes, share.column_bytes);
    take_off(left.to_convert_bytes, share.to_convert_bytes);
    left.codable_bytes += share.freed_bytes;
    CO_TRY_STATUS(note(undone));
  }
  if (work.to_move_bytes > 0 && !slow_is_full_) {
    const Status moved = co_await coder_.move_to_slow(home, work.coding.version);
    slow_is_full_ = moved.is(ErrorCode::kNoSpace) || moved.is(ErrorCode::kIo);  // or missing
    if (moved) take_off(left.to_move_bytes, work.to_move_bytes);
    CO_TRY_STATUS(note(moved));
  }
  if (plan.step != ErasurePlan::Step::kCode || is_full_ || (plan.converts && is_ahead_))
    co_return Status();
  if (std::string why = why_no_coding(home); !why.empty() && !SEEDED_BUG("forms-any-epoch")) {
    waits_ = std::move(why);
    co_return Status();
  }
  const Status prepared = co_await coder_.prepare(home, work.coding);
  is_full_ = prepared.is(ErrorCode::kNoSpace);
  if (!prepared) co_return note(prepared);
  // The others can never confirm such a version, so waiting for them would stop the conversion.
  if (plan.converts && work.was_prepared && !SEEDED_BUG("wide-waits-for-lost")) {
    const bool is_lost = co_await coder_.has_lost_block(home, work.coding);
    if (is_lost) co_return Status();
  }
  prepared_.push_back(work.coding), prepared_bytes_ += plan.data_bytes / 2;
  if (plan.converts) lead_bytes_ += plan.data_bytes;
  if (prepared_.size() < kPreparedMax && prepared_bytes_ < kPreparedBytesMax &&
      lead_bytes_ <= allowed_lead())
    co_return Status();
  co_return co_await cut_prepared(home);
}

// Returns the number of versions that all replicas have prepared. Errors: kCancelled.
Task<Result<size_t>> ErasureService::cut(PartitionId home, std::vector<Coding> codings,
                                         bool tells) {
  const Result<Coder::Cut> done = co_await coder_.cut(home, std::move(codings), tells);
  if (!done) {
    CO_TRY_STATUS(note(std::unexpected(done.error())));
    co_return 0;
  }
  if (home >= counted_.size()) co_return done->confirmed;
  ErasureFigures& figures = counted_[home];
  const uint64_t freed = done->freed_bytes,
                 columns = data_columns(code_of(deps_.topology.layout()->current));
  figures.freed_bytes += freed;
  figures.coded_bytes += freed * columns / (columns - 1),
      figures.column_bytes += freed / (columns - 1);
  take_off(figures.codable_bytes, freed), take_off(figures.to_free_bytes, freed);
  take_off(figures.to_convert_bytes, done->converted_bytes);
  co_return done->confirmed;
}

Task<Status> ErasureService::cut_prepared(PartitionId home) {
  prepared_bytes_ = 0;
  std::vector<Coding> last = std::exchange(prepared_, {});
  const bool converts = lead_bytes_ > 0 && !last.empty();
  CO_TRY(const size_t confirmed, co_await cut(home, last, true));
  if (confirmed > 0) lead_bytes_ = 0;
  CO_TRY_STATUS(co_await follow_hints());
  if (!converts) co_return Status();
  CO_TRY_STATUS(co_await await_others(home, std::move(last)));
  co_return co_await await_compaction();
}

uint64_t ErasureService::allowed_lead() const {
  return std::min(lead_bytes_max, deps_.blocks.usage().free_bytes / 4);
}

// The slowest replica never waits. Another one may be between two passes, so the limit is twice
// their period. This pass then converts no more, and the next one repeats the versions that the
// others may have missed.
Task<Status> ErasureService::await_others(PartitionId home, std::vector<Coding> last) {
  const Duration patience = std::max(2 * period_, kAwaitOthersMin);
  for (TimePoint until = deps_.runtime.clock.after(patience); lead_bytes_ > allowed_lead();) {
    const bool go_on = co_await deps_.scope.sleep(deps_.runtime.clock, kErasureLookEvery / 4);
    if (!hints_.empty()) until = deps_.runtime.clock.after(patience);
    if (!go_on || has_changed()) co_return fail(ErrorCode::kCancelled);
    if (deps_.runtime.clock.now() >= until) {
      is_ahead_ = true, lead_bytes_ = 0, waits_ = "waiting for the other replicas to catch up";
      break;
    }
    CO_TRY_STATUS(co_await follow_hints());
    CO_TRY(const size_t confirmed, co_await cut(home, last, true));
    if (confirmed > 0 || !why_no_coding(home).empty()) lead_bytes_ = 0;
  }
  co_return Status();
}

// Old columns are spread over many segments, which would not be half empty for a long time.
Task<Status> ErasureService::await_compaction() {
  for (uint64_t garbage = UINT64_MAX;;) {
    const Blocks::Usage usage = deps_.blocks.usage();
    if (usage.free_bytes >= usage.total_bytes / kLowSpaceShare ||
        usage.reclaimable_bytes >= std::exchange(garbage, usage.reclaimable_bytes))
      co_return Status();
    coder_.compact_thinned();
    const bool go_on = co_await deps_.scope.sleep(deps_.runtime.clock, kCompactionStep);
    if (!go_on || has_changed()) co_return fail(ErrorCode::kCancelled);
  }
}

Task<Status> ErasureService::follow_hints() {
  while (!hints_.empty() && !classes_.is_paused()) {
    if (deps_.scope.stop_requested()) co_return fail(ErrorCode::kCancelled);
    ErasureMessage hint = std::move(hints_.front());
    hints_.pop_front();
    CO_TRY_STATUS(co_await cut(hint.home, std::move(hint.codings), false));
  }
  co_return Status();
}

// Of a partition that this node has left, or is the arbiter of, once its blocks are handed over.
Task<Status> ErasureService::forget_rows_of(PartitionId home) {
  counted_[home] = {};
  for (const TableId table : {TableId::kCoded, TableId::kCodedWide, TableId::kCopyClasses}) {
    for (RangeScan scan(deps_.kv, block_row_prefix(table, home)); !scan.done();) {
      CO_TRY(const RangeScan::Page page, co_await scan.next(kRowsForgottenAtOnce));
      if (deps_.blocks.segments().index().bytes_of(home) > 0 ||
          replicas_of(deps_.topology, home).self_keeps_blocks)
        break;
      WriteBatch batch;
      for (const RangeScan::Row& row : page) batch.erase(row.key);
      if (batch.empty()) break;
      CO_TRY_STATUS(co_await deps_.kv.write(std::move(batch)));
    }
  }
  co_return Status();
}

}  // namespace covey
