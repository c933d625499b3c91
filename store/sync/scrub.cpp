#include "store/sync/scrub.h"

#include <algorithm>
#include <chrono>

#include "base/core/codec.h"
#include "base/core/human.h"
#include "base/core/log.h"
#include "store/block/block_loads.h"
#include "store/meta/node_rows.h"
#include "store/quorum/replicas.h"

namespace covey {
namespace {

constexpr uint8_t kFormat = 1;
constexpr std::string_view kStateRow = "scrub";
constexpr Duration kScrubRetryAfter = std::chrono::seconds(1);
constexpr Duration kScrubRelistAfter = std::chrono::minutes(1);
constexpr size_t kScrubbedAtOnce = 256;
constexpr Duration kScrubLook = std::chrono::seconds(1);
constexpr Duration kKeepEvery = std::chrono::seconds(60);
constexpr Duration kCatchUpWithin = std::chrono::minutes(1);  // then the scrub may stop or pause
constexpr Duration kSleepMin = std::chrono::milliseconds(50);
// A burst reads this fast, or faster if a pass would take more than this part of its interval.
constexpr double kBurstBytesPerSecond = 64.0 * kMiB, kPartOfInterval = 0.8;
constexpr Duration kSpeedKnownAfter = std::chrono::minutes(5);  // of reading
constexpr uint32_t kMinutesOfDay = 24 * 60;
// Common hard disks are rated for 180 TB a year, including what clients read and write.
constexpr uint64_t kScrubbedBytesPerDay = 100'000'000'000'000 / 365;
constexpr uint64_t kIntervalDaysMin = 7, kIntervalDaysMax = 90;
// Then the scrub reads on. The catch-up keeps its position.
constexpr int kTidyTurnsMax = 360;

}  // namespace

Duration scrub_interval_for(uint64_t disk_bytes) {
  return std::chrono::days(
      std::clamp(disk_bytes / kScrubbedBytesPerDay, kIntervalDaysMin, kIntervalDaysMax));
}

Scrub::Scrub(Runtime runtime, Kv& kv, const Topology& topology, BlockService& blocks,
             BlockRepair& repair, ScrubSettings settings)
    : runtime_(runtime),
      kv_(kv),
      topology_(topology),
      blocks_(blocks),
      repair_(repair),
      settings_(settings) {}

// Hourly, since it visits every segment.
void Scrub::update_interval() {
  interval_until_ = runtime_.clock.after(std::chrono::hours(1));
  uint64_t fullest = 0;
  for (const uint64_t bytes : blocks_.segments().bytes_by_dir()) fullest = std::max(fullest, bytes);
  interval_ = settings_.interval > Duration(0) ? settings_.interval : scrub_interval_for(fullest);
}

Status Scrub::open() {
  update_interval();
  TRY(std::optional<KvValue> stored, kv_.get(node_row_key(kStateRow)));
  if (!stored) {  // a new node: nothing is due yet
    state_.started_ms = runtime_.clock.wall_now().ms;
    keep();
    return {};
  }
  std::string value = std::move(stored->bytes);
  TRY(state_, decode(value));
  return {};
}

Result<Scrub::State> Scrub::decode(const std::string& value) {
  Reader r(value);
  State state;
  bool known = r.u8() == kFormat;
  uint8_t flags = r.u8();
  state.paused = flags & 1, state.running = flags & 2, state.asked = flags & 4;
  state.after_damage = state.running && (flags & 16);
  state.passes = r.varint(), state.checked_blocks = r.varint(), state.checked_bytes = r.varint();
  state.bad_blocks = r.varint();
  state.started_ms = static_cast<int64_t>(r.u64());
  state.finished_ms = static_cast<int64_t>(r.u64());
  state.home = r.u32();
  BlockId done;
  done.version = VersionId::from_bytes(r.raw(VersionId::kSize)).value_or(VersionId{});
  done.index = r.u32();
  if (flags & 8) state.done = done;
  if (!known || !r.done()) return fail(ErrorCode::kCorrupt, "cannot decode the scrub position");
  return state;
}

// Unlogged: after a crash a little is checked twice.
void Scrub::keep() {
  kept_ = runtime_.clock.now();
  std::string value;
  Writer w(value);
  w.u8(kFormat);
  w.u8(static_cast<uint8_t>(state_.paused | state_.running << 1 | state_.asked << 2 |
                            state_.done.has_value() << 3 | state_.after_damage << 4));
  w.varint(state_.passes), w.varint(state_.checked_blocks), w.varint(state_.checked_bytes);
  w.varint(state_.bad_blocks);
  w.u64(static_cast<uint64_t>(state_.started_ms)), w.u64(static_cast<uint64_t>(state_.finished_ms));
  w.u32(state_.home);
  BlockId done = state_.done.value_or(BlockId{});
  w.raw(done.version.view());
  w.u32(done.index);
  WriteBatch batch;
  batch.put(node_row_key(kStateRow), std::move(value));
  Status kept = kv_.write_unlogged(std::move(batch));
  if (!kept) log_debug("cannot save the scrub position: {}", to_string(kept.error()));
}

Scrub::Progress Scrub::progress() const {
  Progress progress;
  progress.running = state_.running, progress.paused = state_.paused;
  progress.passes = state_.passes;
  progress.checked_blocks = state_.checked_blocks, progress.checked_bytes = state_.checked_bytes;
  progress.total_bytes = blocks_.segments().index().live_bytes();
  progress.bad_blocks = state_.bad_blocks;
  progress.started = {state_.started_ms}, progress.finished = {state_.finished_ms};
  progress.interval = interval_;
  return progress;
}

std::optional<Scrub::Shortfall> Scrub::shortfall() const {
  using Seconds = std::chrono::duration<double>;
  const DayHours hours = settings_.hours();
  const uint32_t minutes = (hours.until_minute + kMinutesOfDay - hours.from_minute) % kMinutesOfDay;
  if (minutes == 0) return std::nullopt;  // all day
  double speed = bytes_per_second();
  if (read_for_ >= kSpeedKnownAfter && read_bytes_ > 0)
    speed = static_cast<double>(read_bytes_) / Seconds(read_for_).count();
  const uint64_t bytes = blocks_.segments().index().live_bytes();
  const Seconds needed(static_cast<double>(bytes) / speed);
  const Duration allowed = interval_ / kMinutesOfDay * minutes;
  if (needed <= allowed) return std::nullopt;
  const Seconds countable = std::min(needed, Seconds(Duration::max() / 2));
  return Shortfall{bytes, std::chrono::duration_cast<Duration>(countable), allowed, interval_};
}

void Scrub::begin(bool asked) {
  ++begun_;
  state_.running = true, state_.asked = asked;
  state_.checked_blocks = state_.checked_bytes = state_.bad_blocks = 0;
  state_.started_ms = runtime_.clock.wall_now().ms;
  state_.home = 0, state_.done.reset();
  keep();
}

void Scrub::start() {
  state_.paused = false;
  begin(true);
}

void Scrub::start_after_damage() {
  const uint64_t found_before = state_.running ? state_.bad_blocks : 0;
  state_.after_damage = true;
  begin(true);
  state_.bad_blocks = found_before;  // these were set aside, and are not found again
}

void Scrub::pause(bool paused) {
  state_.paused = paused;
  keep();
}

bool Scrub::due() const {
  auto interval = ms_of(interval_);
  int64_t age = runtime_.clock.wall_now().ms - state_.started_ms;
  return age >= interval || age < 0;  // the clock may have been set back
}

bool Scrub::may_read() const {
  if (state_.paused) return false;
  if (state_.running && state_.asked) return true;
  return settings_.hours().contains(local_minute(runtime_.clock.wall_now()));
}

Job Scrub::job() {
  Job job;
  job.name = "scrub";
  job.pass = [this](Scope& scope) { return pass(scope); };
  job.pause = every(kScrubLook);
  job.due = [this] {
    if (runtime_.clock.now() >= interval_until_) update_interval();
    return (state_.running || due()) && may_read();
  };
  job.progress = [this] {
    JobProgress progress;
    progress.paused = state_.paused;
    if (!state_.running) return progress;
    progress.doing = "partition " + std::to_string(state_.home);
    if (!state_.paused && !may_read()) progress.doing += ", waiting for the scrub_hours window";
    progress.done = state_.checked_bytes, progress.total = blocks_.segments().index().live_bytes();
    if (may_read() && read_for_ >= kSpeedKnownAfter && read_bytes_ > 0 &&
        progress.done < progress.total) {
      const double ratio =
          static_cast<double>(progress.total - progress.done) / static_cast<double>(read_bytes_);
      progress.doing +=
          ", about " +
          human_span(static_cast<int64_t>(ratio * static_cast<double>(ms_of(read_for_)))) +
          " of read time remaining";
    }
    progress.bytes_per_second = static_cast<uint64_t>(bytes_per_second());
    return progress;
  };
  return job;
}

// From where the last one was, until all is verified, it is paused or its hours end.
Task<Status> Scrub::pass(Scope& scope) {
  if (!state_.running) begin(false);
  WorkBudget budget(runtime_, Work::kScrub, &scope,
                    {.rest_max = std::chrono::minutes(1), .gather = kSleepMin});
  while (state_.home < topology_.layout()->current.partitions()) {
    if (scope.stop_requested() || !may_read()) {
      keep();
      co_return Status();
    }
    if (state_.home == 0 && !state_.done) co_await check_files();
    co_await check_partition(scope, budget);
  }
  state_.running = state_.after_damage = false;
  ++state_.passes;
  state_.finished_ms = runtime_.clock.wall_now().ms;
  keep();
  log_info("scrub: verified {} ({} MiB), {} corrupt", human_count(state_.checked_blocks, "block"),
           state_.checked_bytes >> 20, state_.bad_blocks);
  co_return Status();
}

// A deleted file reads well as long as it is open, so reading alone does not find it.
Task<void> Scrub::check_files() {
  auto deleted = co_await blocks_.segments().watch().look();
  if (deleted) state_.checked_blocks += *deleted, state_.bad_blocks += *deleted;
}

// One partition from where it was, unless it is stopped, may not read on, or is begun again.
Task<void> Scrub::check_partition(Scope& scope, WorkBudget& budget) {
  const uint64_t mine = begun_;
  PartitionId home = state_.home;
  for (bool more = true; more;) {
    auto found =
        co_await read_places(blocks_.segments().index(), home, state_.done, kScrubbedAtOnce);
    if (begun_ != mine) co_return;
    if (!found) {
      log_warn("scrub: cannot list partition {}: {}", home, to_string(found.error()));
      (void)co_await scope.sleep(runtime_.clock, kScrubRelistAfter);
      co_return;  // a pass that skipped it would not be complete
    }
    more = found->size() == kScrubbedAtOnce;
    for (const BlockIndex::Listed& one : *found) {
      budget.begin();
      const TimePoint began = runtime_.clock.now();
      const bool checked = co_await check_block({home, one.id}, one.bytes);
      if (!checked) (void)co_await scope.sleep(runtime_.clock, kScrubRetryAfter);
      if (!checked || begun_ != mine) co_return;
      state_.done = one.id;
      budget.limits.bytes_per_second = static_cast<uint64_t>(bytes_per_second());
      (void)co_await budget.rest(one.bytes);
      co_await runtime_.loop.yield();
      read_bytes_ += one.bytes, read_for_ += runtime_.clock.now() - began;
      if (begun_ != mine || !may_read() || scope.stop_requested()) co_return;
      if (runtime_.clock.now() - kept_ > kKeepEvery) keep();
    }
  }
  const bool tidied = co_await tidy(home);
  if (!tidied || begun_ != mine || scope.stop_requested()) co_return;
  state_.home = home + 1;
  state_.done.reset();
}

Task<bool> Scrub::check_block(BlockKey key, uint32_t bytes) {
  auto record = co_await blocks_.segments().read_record(key);
  if (record.is(ErrorCode::kNotFound)) co_return true;  // reclaimed meanwhile
  if (record.is(ErrorCode::kOverloaded)) co_return false;
  ++state_.checked_blocks, state_.checked_bytes += bytes;
  if (!record) ++state_.bad_blocks;
  co_return true;
}

double Scrub::bytes_per_second() const {
  double total = static_cast<double>(blocks_.segments().index().live_bytes());
  double interval = std::chrono::duration<double>(interval_).count();
  return std::max(kBurstBytesPerSecond, total / (interval * kPartOfInterval));
}

// What a reading of what is here cannot find: blocks that are not here and should be, such that
// should not, and what was found bad and nobody needs. False: not finished yet.
Task<bool> Scrub::tidy(PartitionId home) {
  TimePoint deadline = runtime_.clock.after(kCatchUpWithin);
  Status done;
  if (replicas_of(topology_, home).self_in) {
    auto report = co_await repair_.catch_up(home, deadline);
    if (!report) done = tl::unexpected<Error>(std::move(report).error());
  } else if (!topology_.layout()->joint()) {
    done = co_await repair_.purge(home, deadline);
  }
  if (!done) log_debug("scrub: partition {}: {}", home, to_string(done.error()));
  if (done.is(ErrorCode::kTimeout) && ++tidy_turns_ < kTidyTurnsMax) co_return false;
  tidy_turns_ = 0;
  co_return true;
}

}  // namespace covey
