#include "store/sync/scrub.h"

#include <algorithm>
#include <chrono>

#include "base/core/codec.h"
#include "base/core/human.h"
#include "base/core/log.h"
#include "store/meta/node_rows.h"
#include "store/quorum/replicas.h"

namespace covey {
namespace {

constexpr uint8_t kFormat = 1;
// Earlier releases know only the first row, and repeat the range that was being read.
constexpr std::string_view kStateRow = "scrub", kRangeRow = "scrub-range";
constexpr Duration kScrubRetryAfter = std::chrono::seconds(1);
constexpr Duration kScrubRelistAfter = std::chrono::minutes(1);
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

void write_cursor(Writer& w, const IndexCursor& cursor) {
  const BlockId done = cursor.done.value_or(BlockId{});
  w.u32(cursor.home), w.raw(done.version.view()), w.u32(done.index);
}

IndexCursor read_cursor(Reader& r, bool has_block) {
  IndexCursor cursor{r.u32(), BlockId{}};
  cursor.done->version = VersionId::from_bytes(r.raw(VersionId::kSize)).value_or(VersionId{});
  cursor.done->index = r.u32();
  if (!has_block) cursor.done.reset();
  return cursor;
}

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
  return load_range();
}

Status Scrub::load_range() {
  TRY(const std::optional<KvValue> stored, kv_.get(node_row_key(kRangeRow)));
  if (!stored) return {};
  Reader r(stored->bytes);
  const auto started_ms = static_cast<int64_t>(r.u64());
  const uint64_t checked_blocks = r.varint();
  const bool has_block = r.u8() != 0;
  ScrubRange range{read_cursor(r, has_block), {}};
  range.read_to.first = r.u64(), range.read_to.second = r.u32();
  // An earlier release may have moved on without this row. A crash may also have kept only one row.
  if (r.done() && started_ms == state_.started_ms && checked_blocks == state_.checked_blocks &&
      state_.at < range.end)
    state_.range = range;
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
  state.at = read_cursor(r, flags & 8);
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
                            state_.at.done.has_value() << 3 | state_.after_damage << 4));
  w.varint(state_.passes), w.varint(state_.checked_blocks), w.varint(state_.checked_bytes);
  w.varint(state_.bad_blocks);
  w.u64(static_cast<uint64_t>(state_.started_ms)), w.u64(static_cast<uint64_t>(state_.finished_ms));
  write_cursor(w, state_.at);
  WriteBatch batch;
  batch.put(node_row_key(kStateRow), std::move(value));
  if (state_.range) {
    std::string range;
    Writer r(range);
    r.u64(static_cast<uint64_t>(state_.started_ms)), r.varint(state_.checked_blocks);
    r.u8(state_.range->end.done.has_value()), write_cursor(r, state_.range->end);
    r.u64(state_.range->read_to.first), r.u32(state_.range->read_to.second);
    batch.put(node_row_key(kRangeRow), std::move(range));
  } else {
    batch.erase(node_row_key(kRangeRow));
  }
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
  state_.at = {}, state_.range.reset();
  may_use_disk_ = true;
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
    progress.doing = !state_.range              ? "listing blocks"
                     : !state_.range->is_read() ? "reading blocks"
                                                : "partition " + std::to_string(state_.at.home);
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
  while (state_.at.home < topology_.layout()->current.partitions()) {
    if (scope.stop_requested() || !may_read()) {
      keep();
      co_return Status();
    }
    if (state_.range && state_.range->is_read()) {
      co_await leave_range(scope);
    } else {
      co_await read_some(scope, budget);
    }
    if (runtime_.clock.now() - kept_ > kKeepEvery) keep();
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

Task<void> Scrub::read_some(Scope& scope, WorkBudget& budget) {
  if (!reader_ || reader_begun_ != begun_) {
    reader_begun_ = begun_;
    PlaceOrder::Limits limits = settings_.range_limits;
    if (!may_use_disk_) limits.blocks = 0;
    reader_ = std::make_unique<ScrubReader>(runtime_, blocks_.segments(), state_.at,
                                            topology_.layout()->current.partitions(), state_.range,
                                            limits);
    if (state_.at == IndexCursor() && !state_.range) co_await check_files();
  }
  budget.begin();
  const TimePoint began = runtime_.clock.now();
  const Result<ScrubReader::Step> step = co_await reader_->step();
  if (reader_begun_ != begun_) co_return;
  if (step.is(ErrorCode::kOverloaded)) {
    (void)co_await scope.sleep(runtime_.clock, kScrubRetryAfter);
    co_return;
  }
  state_.range = reader_->range();
  if (!step) {  // a pass that skipped these blocks would not be complete
    log_warn("scrub: cannot list the blocks: {}", to_string(step.error()));
    reader_.reset(), may_use_disk_ = false;
    (void)co_await scope.sleep(runtime_.clock, kScrubRelistAfter);
    co_return;
  }
  state_.checked_blocks += step->blocks, state_.checked_bytes += step->bytes;
  state_.bad_blocks += step->bad_blocks;
  if (state_.range && state_.range->is_read()) reader_.reset();
  budget.limits.bytes_per_second = static_cast<uint64_t>(bytes_per_second());
  (void)co_await budget.rest(step->bytes);
  co_await runtime_.loop.yield();
  if (step->bytes > 0) read_bytes_ += step->bytes, read_for_ += runtime_.clock.now() - began;
}

// Lets one more partition of the range catch up. One that goes on in the next range waits for it.
Task<void> Scrub::leave_range(const Scope& scope) {
  const uint64_t mine = begun_;
  const IndexCursor end = state_.range->end;
  if (state_.at.home < end.home) {
    const bool tidied = co_await tidy(state_.at.home);
    if (!tidied || begun_ != mine || scope.stop_requested()) co_return;
    state_.at = {state_.at.home + 1, {}};
  }
  if (state_.at.home == end.home) state_.at = end, state_.range.reset();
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
    if (!report) done = std::unexpected<Error>(std::move(report).error());
  } else if (!topology_.layout()->joint()) {
    done = co_await repair_.purge(home, deadline);
  }
  if (!done) log_debug("scrub: partition {}: {}", home, to_string(done.error()));
  if (done.is(ErrorCode::kTimeout) && ++tidy_turns_ < kTidyTurnsMax) co_return false;
  tidy_turns_ = 0;
  co_return true;
}

}  // namespace covey
