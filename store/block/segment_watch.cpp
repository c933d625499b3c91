#include "store/block/segment_watch.h"

#include <algorithm>
#include <bit>
#include <chrono>
#include <vector>

#include "base/core/log.h"

namespace covey {
namespace {

// A look lists every file, so a node with many looks less often.
constexpr Duration kWatchPause = std::chrono::seconds(5);
constexpr size_t kSegmentsPerWatchPause = 2000, kWatchPausesMax = 12;
constexpr int kMeasuresPerPass = 8;
constexpr Duration kMeasurePause = std::chrono::milliseconds(100);

}  // namespace

Job SegmentWatch::job() {
  Job job;
  job.name = "segment-files";
  job.pass = [this](Scope& scope) { return pass(scope); };
  job.pause = [this] {
    if (!files_.is_measured()) return kMeasurePause;
    const size_t pauses =
        std::min(1 + files_.all().size() / kSegmentsPerWatchPause, kWatchPausesMax);
    return kWatchPause * static_cast<int64_t>(pauses);
  };
  job.first_after = files_.is_measured() ? kWatchPause : kMeasurePause;
  job.warns = true;
  return job;
}

Task<Status> SegmentWatch::pass(Scope& scope) {
  // In several passes, so that a disk that goes missing meanwhile is noticed in time.
  for (int round = 0; round < kMeasuresPerPass && !files_.is_measured() && !scope.stop_requested();
       ++round) {
    CO_TRY_STATUS(co_await files_.measure_some(loop_, options_.segment_bytes));
    if (!is_counted()) stamps_.clear();  // a listing finds a short file again, with its length
  }
  co_return co_await outcome_of(look_at_changes());
}

Status SegmentWatch::check_measured() const {
  if (files_.is_measured()) return {};
  return fail(ErrorCode::kUnavailable,
              "the node is still checking its segment files after a start");
}

std::map<std::string, std::string> SegmentWatch::failed_dirs() const {
  std::map<std::string, std::string> failed;
  for (const auto& [dir, error] : files_.failed_dirs()) failed[options_.dirs[dir]] = error;
  return failed;
}

// Tells a dead disk from a bad sector. If the file stays behind, the next start removes it.
Task<Status> SegmentWatch::test_write(size_t dir) {
  const std::string path = files_.folder(dir) + "/test.new";
  (void)co_await disk_.remove(path);
  CO_TRY(const std::unique_ptr<File> file, co_await disk_.open(path, Disk::Open::kCreate));
  std::vector<Blob> page(1, Blob::own(std::string(kDirectAlign, '\0')));
  CO_TRY_STATUS(co_await file->write_sync(0, std::move(page)));
  co_return co_await disk_.remove(path);
}

bool SegmentWatch::lacks_fast_dirs() const {
  for (size_t dir = 0; dir < options_.dirs.size(); ++dir)
    if (options_.tier_of(dir) == Tier::kFast && is_usable(options_.dirs[dir])) return false;
  return true;
}

Task<Result<uint64_t>> SegmentWatch::look_into_dirs(Listing listing) {
  co_await looking_.acquire();                       // the scrub and the probe look, too
  if (listing == Listing::kAll) files_.close_all();  // so that reads show which can still be opened
  // Less and less often, so that a file that stays unreadable does not keep its disk awake.
  const bool retries = !files_.unreadable().empty() && std::has_single_bit(++looks_since_change_);
  for (size_t dir = 0; dir < options_.dirs.size(); ++dir) {
    const bool is_suspect = files_.suspect_dirs().erase(dir) > 0;
    if (is_suspect && options_.can_lose(dir)) {
      const Status written = co_await test_write(dir);
      if (written.is(ErrorCode::kIo)) files_.set_failed(dir, written.error());
    }
    if (files_.failed_dirs().contains(dir)) {
      missing_dirs_.erase(options_.dirs[dir]);
      continue;
    }
    bool lists = true;
    if (listing == Listing::kChanged && stamp_of) lists = co_await may_have_changed(dir);
    if (lists || retries || is_suspect) co_await look_into(dir);
    // A file system that has shut down may still list a folder from memory.
    if (std::exchange(stamps_[dir].is_newly_lost, false) && is_usable(options_.dirs[dir]))
      files_.note_read_error(dir);
  }
  Result<uint64_t> missing = co_await follow_changes(listing == Listing::kAll && uses_checkpoint_);
  looking_.release();
  co_return missing;
}

// A folder is listed twice with each stamp. Its times are coarse, so a change just after the first
// listing may leave the stamp as it was.
Task<bool> SegmentWatch::may_have_changed(size_t dir) {
  const std::string stamp = co_await stamp_of(files_.folder(dir));
  Stamps& known = stamps_[dir];
  const bool same = !stamp.empty() && stamp == known.last && stamp == known.before;
  known.is_newly_lost = stamp.empty() && !known.is_lost;
  known.is_lost = stamp.empty();
  known.before = std::exchange(known.last, stamp);
  co_return !same || missing_dirs_.contains(options_.dirs[dir]);
}

Task<void> SegmentWatch::look_into(size_t dir) {
  // Only those whose file has its name by now. Compaction forgets a segment before its file goes.
  std::vector<uint64_t> expected;
  for (const auto& [id, segment] : files_.all())
    if (segment.dir == dir && (segment.closed || tiers_.is_active(id))) expected.push_back(id);
  const auto names = co_await disk_.list(files_.folder(dir));
  if (names.is(ErrorCode::kOverloaded)) {  // says nothing about the folder: list it next time
    stamps_[dir] = {};
    co_return;
  }
  missing_dirs_.erase(options_.dirs[dir]);
  if (!names) missing_dirs_[options_.dirs[dir]] = names.error().message;
  std::vector<uint64_t> listed;  // in order, as the names are
  for (size_t i = 0; names && i < names->size(); ++i)
    if (const auto id = SegmentFiles::id_of((*names)[i])) listed.push_back(*id);
  for (const uint64_t id : expected)
    if (!std::binary_search(listed.begin(), listed.end(), id)) files_.set_missing(id);
  for (const uint64_t id : listed) {
    if (!files_.contains(id) || !files_.at(id).missing) continue;
    const Status found = co_await files_.set_found(id, dir, options_.segment_bytes);
    if (found.is(ErrorCode::kOverloaded)) stamps_[dir] = {};
  }
}

Task<Result<uint64_t>> SegmentWatch::follow_changes(bool recounts) {
  if (is_counted() && !recounts) co_return 0;
  const uint64_t changes = files_.changes();
  CO_TRY(const uint64_t missing, co_await damaged_.report_missing());
  uses_checkpoint_ = false;
  if (changes == counted_) co_return 0;
  if (missing == 0) log_info("the set of segment files has changed; no blocks are missing");
  counted_ = changes, looks_since_change_ = 0;
  if (on_change) on_change();
  co_return missing;
}

}  // namespace covey
