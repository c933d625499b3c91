#include "store/register/walk.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <algorithm>

#include "base/core/limits.h"

namespace covey {

size_t folded_prefix(std::string_view key, std::string_view delimiter, size_t from) {
  if (delimiter.empty() || key.size() <= from) return 0;
  size_t at = key.find(delimiter, from);
  return at == std::string_view::npos ? 0 : at + delimiter.size();
}

RangeWalk::RangeWalk(Kv& kv, DeadRuns& runs, const WalkLimits& limits, const RangeRequest& query)
    : kv_(kv),
      runs_(runs),
      limits_(limits),
      query_(query),
      base_(register_store_prefix(query.key.table, query.key.partition)),
      end_(query.end.empty() ? prefix_end(base_) : base_ + query.end),
      next_(base_ + query.key.key) {
  if (query.range_want != RangeWant::kDigest)
    walk_.visits.reserve(std::min<size_t>(query.limit, kListKeysMax + 1));
}

Result<bool> RangeWalk::step() {
  if (next_ >= end_) {
    walk_.digest ^= digested_;
    return false;
  }
  auto it = kv_.scan(next_, end_);
  const size_t visited_before = visited_;
  size_t dead_work = 0;  // live rows are limited by the size of the page
  while (goes_on(*it)) {
    TRY(const EntryView row, view_entry(it->value()));
    if (!is_dead(row)) {
      visit(*it, row);
    } else if (dead_work >= limits_.run_rows) {
      next_ = it->key();
      return true;
    } else {
      TRY(const size_t work, pass_dead(*it));
      dead_work += work;
    }
  }
  // After a cold row the step is called again.
  if (!it->status() && visited_ > visited_before)
    next_ =
        folded_ > 0 ? prefix_end(base_ + walk_.last.substr(0, folded_)) : base_ + walk_.last + '\0';
  TRY_STATUS(it->status());
  walk_.digest ^= digested_;
  return false;
}

inline bool RangeWalk::goes_on(const KvIterator& it) {
  if (walk_.cut || !it.valid()) return false;
  if (!query_.stop.empty() && it.key().substr(base_.size()) > query_.stop) return false;
  walk_.cut = visited_ == limits_.page_rows || row_bytes_ > kWalkRowBytesMax;
  return !walk_.cut;
}

// Such a row is as good as a missing one. If a later row is chosen, a replica of the quorum has it.
inline bool RangeWalk::is_dead(const EntryView& row) const {
  return (row.tombstone || (row.hidden && !query_.with_hidden)) && row.committed;
}

inline void RangeWalk::add_to_digest(std::string_view key, const EntryView& row) {
  ++digested_;
  walk_.digest = XXH3_64bits_withSeed(key.data(), key.size(), walk_.digest);
  walk_.digest = XXH3_64bits_withSeed(row.rank_bytes.data(), row.rank_bytes.size(), walk_.digest);
}

inline void RangeWalk::visit(KvIterator& it, const EntryView& row) {
  const std::string_view key = it.key().substr(base_.size());
  ++visited_;
  add_to_digest(key, row);
  walk_.after = std::max(walk_.after, it.version());
  const bool live = !row.tombstone && (!row.hidden || query_.with_hidden);
  const size_t fold = live ? folded_prefix(key, query_.delimiter, query_.delimiter_from) : 0;
  if (query_.range_want != RangeWant::kDigest) {
    const bool with_row = query_.range_want == RangeWant::kRows && live && fold == 0;
    const std::string_view bytes = with_row ? row.row : std::string_view();
    row_bytes_ += bytes.size() + key.size();
    walk_.visits.push_back(
        {std::string(key), row.rank, live, fold > 0, !row.committed, std::string(bytes)});
  }
  walk_.last.assign(key), folded_ = fold;
  if (live && ++live_ == query_.limit) {
    walk_.cut = true;
  } else if (fold == 0) {
    it.next();
  } else {
    it.seek(prefix_end(base_ + walk_.last.substr(0, fold)));
  }
}

Result<size_t> RangeWalk::pass_dead(KvIterator& it) {
  constexpr size_t kJumpCostsRows = 16;
  const DeadRun* ahead = runs_.from(it.key());
  folded_ = 0;
  DeadRun run;
  run.first = it.key(), run.digest_before = walk_.digest;
  for (; run.rows < limits_.run_rows && goes_on(it); it.next()) {
    if (ahead && it.key() == ahead->first && can_jump(*ahead)) {
      jump(it, *ahead);
      return run.rows + kJumpCostsRows;
    }
    TRY(const EntryView row, view_entry(it.value()));
    if (!is_dead(row)) break;
    walk_.last.assign(it.key().substr(base_.size()));
    walk_.after = std::max(walk_.after, it.version());
    run.after = std::max(run.after, it.version());
    ++visited_, ++run.rows;
    // Other replicas may have collected a tombstone. A hidden row stays on all of them, and older
    // releases have it in their digests.
    if (row.tombstone) continue;
    add_to_digest(walk_.last, row);
    ++run.hidden;
  }
  const size_t work = run.rows;
  if (run.rows == limits_.run_rows) {
    run.last = base_ + walk_.last, run.digest_after = walk_.digest;
    runs_.remember(std::move(run));
  }
  return work;
}

bool RangeWalk::can_jump(const DeadRun& run) const {
  if (run.hidden > 0 && (query_.with_hidden || run.digest_before != walk_.digest)) return false;
  const std::string_view last = std::string_view(run.last).substr(base_.size());
  return visited_ + run.rows <= limits_.page_rows && run.last < end_ &&
         (query_.stop.empty() || last <= query_.stop);
}

void RangeWalk::jump(KvIterator& it, const DeadRun& run) {
  visited_ += run.rows, jumped_ += run.rows, digested_ += run.hidden;
  if (run.hidden > 0) walk_.digest = run.digest_after;
  walk_.after = std::max(walk_.after, run.after);
  walk_.last.assign(run.last, base_.size());
  it.seek(run.last + '\0');
}

}  // namespace covey
