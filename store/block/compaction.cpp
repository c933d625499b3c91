#include "store/block/compaction.h"

#include "base/core/log.h"

namespace covey {

namespace {

// Of a segment's records this part must be garbage; a full disk has room for smaller gains.
constexpr uint64_t kGarbageShare = 2, kGarbageShareTight = 16;

}  // namespace

Compaction::Compaction(Disk& disk, Kv& kv, SegmentFiles& files, BlockIndex& index,
                       DamagedBlocks& damaged, SegmentReader& reader, Tiers& tiers)
    : disk_(disk),
      kv_(kv),
      files_(files),
      index_(index),
      damaged_(damaged),
      reader_(reader),
      tiers_(tiers) {}

// The closed segment with the most garbage that is worth its rewriting; 0: none.
uint64_t Compaction::most_garbage() const {
  uint64_t worst = 0, worst_dead = 0;
  for (const auto& [id, segment] : files_.all()) {
    const bool tight =
        segment.evicted || segment.thinned || tiers_.active(tiers_.of_dir(segment.dir)).tight();
    const uint64_t share = tight ? kGarbageShareTight : kGarbageShare;
    if (segment.deleted && segment.dead < segment.used) continue;  // nothing left to move
    // One without any record that is no garbage but damaged stays for inspection.
    bool empty = segment.used == 0 && segment.end == kSegmentHeaderBytes;
    bool worth =
        segment.closed && (segment.used == 0 ? empty : segment.dead * share >= segment.used);
    if (worth && segment.dead >= worst_dead) worst = id, worst_dead = segment.dead;
  }
  return worst;
}

Task<Result<bool>> Compaction::compact_one() {
  if (running_ || tiers_.failed()) co_return false;
  uint64_t worst = most_garbage();
  if (worst == 0) co_return false;
  running_ = true;
  Status done = co_await compact(worst);
  running_ = false;
  CO_TRY_STATUS(std::move(done));
  co_return true;
}

Task<Result<bool>> Compaction::evict(uint64_t segment) {
  if (running_ || tiers_.failed()) co_return false;
  running_ = true;
  Status done = co_await move_live(segment, true);
  if (done) files_.at(segment).evicted = true;
  running_ = false;
  CO_TRY_STATUS(std::move(done));
  co_return true;
}

Task<Status> Compaction::compact(uint64_t worst) {
  const size_t dir = files_.at(worst).dir;
  Status done;
  if (files_.at(worst).dead < files_.at(worst).used) done = co_await move_live(worst, false);
  if (done && files_.at(worst).dead < files_.at(worst).used) {
    // A damaged head hides its record from the walk.
    std::function<bool(const BlockPlace&)> hidden = [worst](const BlockPlace& place) {
      return place.segment == worst;
    };
    auto aside = co_await damaged_.set_lost_aside(std::move(hidden));
    if (!aside) done = tl::unexpected<Error>(std::move(aside).error());
  }
  if (done) done = co_await remove_segment(worst);
  if (done) co_await tiers_.active(tiers_.of_dir(dir)).freed(dir);
  co_return done;
}

// Walks the records and appends those that the index still finds here.
Task<Status> Compaction::move_live(uint64_t segment, bool evicts) {
  CO_TRY(const std::shared_ptr<File> file, co_await files_.file(segment));
  const Tier to = evicts ? Tier::kSlow : tiers_.of_dir(files_.at(segment).dir);
  const MovedBy by = evicts ? MovedBy::kOther : MovedBy::kCompaction;
  uint64_t at = kSegmentHeaderBytes;
  while (at + kRecordFixedBytes < file->size()) {
    CO_TRY(Blob bytes, co_await file->read(at, kRecordHeadBytesMax));
    auto head = decode_record_head(bytes.view(), segment);
    if (!head) {
      at += kRecordAlign;
      continue;
    }
    uint64_t start = at;
    at = head->end_of(start);
    BlockKey key{head->home, head->id};
    CO_TRY(std::optional<BlockPlace> place, index_.find(key));
    if (!place || place->segment != segment || place->start != start) continue;
    if (evicts && key.id.index == 0 && place->payload_bytes < kSlowBodyBytesMin) continue;
    auto record = co_await reader_.read_record(key);
    if (record.is(ErrorCode::kCorrupt)) continue;   // set aside; a peer's copy comes instead
    if (record.is(ErrorCode::kNotFound)) continue;  // dropped meanwhile
    CO_TRY(auto live, std::move(record));
    // put() would find the block there already: write it as a new record.
    Status moved = co_await tiers_.move(to, key, head->owner, std::move(live.second), by);
    if (moved.is(ErrorCode::kStale)) continue;  // dropped meanwhile
    CO_TRY_STATUS(std::move(moved));
  }
  co_return Status();
}

Task<Status> Compaction::remove_segment(uint64_t segment) {
  std::string file_path = files_.path(segment), folder = files_.folder(files_.at(segment).dir);
  index_.count_removed(files_.at(segment));
  files_.remove(segment);
  WriteBatch batch;
  batch.erase(SegmentFiles::row_key(segment));
  batch.erase(SegmentFiles::use_key(segment));
  CO_TRY_STATUS(co_await kv_.write(std::move(batch)));
  Status removed = co_await disk_.remove(file_path);
  if (!removed && !removed.is(ErrorCode::kNotFound)) co_return removed;
  CO_TRY_STATUS(co_await disk_.sync_dir(folder));
  log_debug("removed {}", file_path);
  co_return Status();
}

}  // namespace covey
