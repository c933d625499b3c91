#include "store/block/compaction.h"

#include <algorithm>

#include "base/async/together.h"
#include "base/core/log.h"
#include "store/block/block_loads.h"
#include "store/block/expiring_refusal.h"

namespace covey {

namespace {

// Of a segment's records this part must be garbage; a full disk has room for smaller gains.
constexpr uint64_t kGarbageShare = 2, kGarbageShareTight = 16;

// A second record of the same block waits, because it is needed if the first turns out to be bad.
bool may_join(const std::vector<RecordWalk::Record>& batch, const RecordWalk::Record& next) {
  size_t bytes = next.place.payload_bytes;
  for (const RecordWalk::Record& record : batch) {
    if (record.head.id == next.head.id) return false;
    bytes += record.place.payload_bytes;
  }
  return batch.size() < kRecordsMovedAtOnce && bytes <= kBlockBytes;
}

// A block that is dropped during its move leaves a record in the target segment. If its refusal
// expired before that segment is removed, rescue() would bring the block back as an orphan.
// The refusal of a version that begins in an earlier segment is not found.
Task<Status> extend_refusal(Kv& kv, BlockKey block, uint64_t source, uint64_t target) {
  const std::string key = ExpiringRefusal{block.home, block.id.version, {source}}.key();
  CO_TRY(const std::optional<KvValue> stored, co_await kv.read([&] { return kv.get(key); }));
  if (!stored) co_return Status();
  CO_TRY(ExpiringRefusal refusal, ExpiringRefusal::decode(key, stored->bytes));
  refusal.segments.insert(target);
  WriteBatch batch;
  batch.use_reserve();
  batch.erase(key), refusal.put(batch);
  co_return co_await kv.write(std::move(batch));
}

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

// The closed segment with the most garbage that is worth its rewriting; 0: none. One that has
// failed comes last, so that it holds up no other.
uint64_t Compaction::most_garbage() const {
  uint64_t worst = 0;
  std::pair<bool, uint64_t> worst_rank;
  for (const auto& [id, segment] : files_.all()) {
    const bool tight =
        segment.evicted || segment.thinned || tiers_.active(tiers_.of_dir(segment.dir)).tight();
    const uint64_t share = tight ? kGarbageShareTight : kGarbageShare;
    if (segment.missing) continue;
    // One without any record that is no garbage but damaged stays for inspection.
    bool empty = segment.used == 0 && segment.end == kSegmentHeaderBytes;
    bool worth =
        segment.closed && (segment.used == 0 ? empty : segment.dead * share >= segment.used);
    const std::pair rank(!segment.failed, segment.dead);
    if (worth && rank >= worst_rank) worst = id, worst_rank = rank;
  }
  return worst;
}

Task<Result<bool>> Compaction::compact_one() {
  // A record is garbage if the index names another copy, whose file must not be truncated.
  if (running_ || tiers_.failed() || !files_.is_measured()) co_return false;
  uint64_t worst = most_garbage();
  if (worst == 0) co_return false;
  running_ = true;
  Status done = co_await compact(worst);
  if (files_.contains(worst)) files_.at(worst).failed = !done.is(ErrorCode::kNoSpace);
  running_ = false;
  CO_TRY_STATUS(std::move(done));
  co_return true;
}

Task<Result<bool>> Compaction::evict(uint64_t segment) {
  if (running_ || tiers_.failed()) co_return false;
  running_ = true;
  Status done = co_await walk(segment, Purpose::kEvict);
  if (done) files_.at(segment).evicted = true;
  running_ = false;
  CO_TRY_STATUS(std::move(done));
  co_return true;
}

Task<Result<bool>> Compaction::search_one() {
  const auto next = std::find_if(files_.all().begin(), files_.all().end(), [](const auto& one) {
    const Segment& segment = one.second;
    return segment.dead > 0 && !segment.missing && !segment.searched;
  });
  if (running_ || next == files_.all().end()) co_return false;
  next->second.searched = running_ = true;
  const uint64_t segment = next->first;
  Status done = co_await walk(segment, Purpose::kSearch);
  running_ = false;
  CO_TRY_STATUS(std::move(done));
  co_return true;
}

Task<Status> Compaction::compact(uint64_t segment) {
  const size_t dir = files_.at(segment).dir;
  const uint64_t changes = files_.changes();
  CO_TRY_STATUS(co_await walk(segment, Purpose::kCompact));
  if (files_.changes() == changes && files_.at(segment).dead < files_.at(segment).used) {
    CO_TRY_STATUS(co_await move_hidden(segment));
  }
  // The copies that the walk has relied on may be among them.
  if (files_.changes() != changes)
    co_return fail(ErrorCode::kUnavailable, "the set of segment files changed during compaction");
  CO_TRY_STATUS(co_await remove_segment(segment));
  co_await tiers_.active(tiers_.of_dir(dir)).freed(dir);
  co_return Status();
}

Task<Status> Compaction::walk(uint64_t segment, Purpose purpose) {
  CO_TRY(const std::shared_ptr<File> file, co_await files_.file(segment));
  std::vector<RecordWalk::Record> batch;  // live records that will share a disk sync
  for (RecordWalk records(segment, *file);;) {
    Result<std::optional<RecordWalk::Record>> next = co_await records.next();
    if (next.is(ErrorCode::kIo)) co_await reread(segment);
    CO_TRY(const std::optional<RecordWalk::Record> record, std::move(next));
    // What follows `end` in the active segment is still being written.
    if (!record || (!files_.at(segment).closed && record->place.start >= files_.at(segment).end))
      co_return co_await move_all(batch, purpose);
    // A batch may be padded, and a full disk has no space for that.
    const bool is_full = tiers_.active(tiers_.of_dir(files_.at(segment).dir)).tight();
    if (is_full || !may_join(batch, *record)) {
      CO_TRY_STATUS(co_await move_all(batch, purpose));
    }
    CO_TRY_STATUS(co_await rescue(*file, *record));
    if (purpose == Purpose::kSearch) continue;
    CO_TRY(const auto place, index_.find({record->head.home, record->head.id}));
    if (place == record->place) batch.push_back(*record);
  }
}

// A damaged head hides its record from the walk, and a misplaced one hides the intact records that
// it appears to cover. Reading each through the index sets aside only those that are damaged.
Task<Status> Compaction::move_hidden(uint64_t segment) {
  CO_TRY(const std::vector<BlockKey> keys, co_await damaged_.blocks_in(segment));
  for (const BlockKey& key : keys) {
    Result<SegmentReader::Record> read = co_await reader_.read_record(key);
    CO_TRY(const std::optional<BlockPlace> place, co_await read_place(index_, key));
    if (!place || place->segment != segment) continue;
    CO_TRY(SegmentReader::Record live, std::move(read));
    CO_TRY_STATUS(co_await move({key, *place}, std::move(live), Purpose::kCompact));
  }
  co_return Status();
}

// Finds the blocks that a read error has affected, so that they are repaired before the next scrub.
// Only once, because it scans the index.
Task<void> Compaction::reread(uint64_t segment) {
  files_.note_read_error(files_.at(segment).dir);
  if (std::exchange(files_.at(segment).reread, true)) co_return;
  const Result<std::vector<BlockKey>> keys = co_await damaged_.blocks_in(segment);
  if (!keys) co_return;
  for (const BlockKey& key : *keys) (void)co_await reader_.read_record(key);
}

Task<Status> Compaction::move_all(std::vector<RecordWalk::Record>& records, Purpose purpose) {
  std::vector<PlacedBlock> blocks;
  for (const RecordWalk::Record& record : std::exchange(records, {})) {
    const bool is_small =
        record.head.id.index == 0 && record.place.payload_bytes < kSlowBodyBytesMin;
    if (purpose != Purpose::kEvict || !is_small)
      blocks.push_back({{record.head.home, record.head.id}, record.place});
  }
  // All are read before the first is appended, so that they share its sync.
  std::vector<Task<Status>> moves;
  for (std::span<const PlacedBlock> left = blocks; !left.empty();) {
    const std::span<const PlacedBlock> near = reader_.neighbours_in(left);
    std::vector<Result<SegmentReader::Record>> read = co_await reader_.read_neighbours(near);
    for (size_t i = 0; i < near.size(); ++i) {
      // Set aside, so that a peer's copy comes instead; or dropped meanwhile.
      if (read[i].is(ErrorCode::kCorrupt) || read[i].is(ErrorCode::kNotFound)) continue;
      CO_TRY(SegmentReader::Record live, std::move(read[i]));
      if (near.size() > 1) live.second = Blob::copy(live.second.view());  // frees the gaps
      moves.push_back(move(near[i], std::move(live), purpose));
    }
    left = left.subspan(near.size());
  }
  co_return co_await together(std::move(moves));
}

// Puts a record back into the index, if it is good and this node lacks its block.
Task<Status> Compaction::rescue(File& file, RecordWalk::Record record) {
  const BlockKey key{record.head.home, record.head.id};
  const BlockPlace place = record.place;
  auto is_lacking = [&]() -> Result<bool> {
    TRY(const std::optional<BlockPlace> known, index_.find(key));
    if (known) return false;
    TRY(const bool given_back, index_.refused_for_good(key.id.version));
    return !given_back && files_.holds(place) && needs && needs(key);
  };
  co_await load_block(index_, key);
  CO_TRY(bool lacking, is_lacking());
  if (!lacking) co_return Status();
  CO_TRY(const Blob payload,
         co_await file.read_once(place.start + place.head_bytes, place.payload_bytes));
  if (payload.size() != place.payload_bytes ||
      !verify_chunks(record.head.chunk_crcs, 0, payload.view()))
    co_return Status();
  CO_TRY(lacking, is_lacking());
  if (!lacking) co_return Status();
  CO_TRY_STATUS(index_.add(key, place, WriteBatch()));
  log_debug("recovered block {} {} from {}", key.id.version.hex(), key.id.index,
            SegmentFiles::name(place.segment));
  co_return Status();
}

// Appends the record to the active segment, if the index still finds its block here.
Task<Status> Compaction::move(PlacedBlock block, SegmentReader::Record live, Purpose purpose) {
  const BlockKey key = block.key;
  const bool evicts = purpose == Purpose::kEvict;
  CO_TRY(const std::optional<BlockPlace> place, co_await read_place(index_, key));
  if (place != block.place) co_return Status();
  const Tier to = evicts ? Tier::kSlow : tiers_.of_dir(files_.at(place->segment).dir);
  const MovedBy by = evicts ? MovedBy::kOther : MovedBy::kCompaction;
  // put() would find the block there already: write it as a new record.
  Status moved =
      co_await tiers_.move(to, key, std::move(live.first.owner), std::move(live.second), by);
  if (!moved.is(ErrorCode::kStale)) co_return moved;
  co_return co_await extend_refusal(kv_, key, place->segment, tiers_.active(to).id());
}

Task<Status> Compaction::remove_segment(uint64_t segment) {
  std::string file_path = files_.path(segment), folder = files_.folder(files_.at(segment).dir);
  CO_TRY_STATUS(co_await index_.remove_segment(segment));
  Status removed = co_await disk_.remove(file_path);
  if (!removed && !removed.is(ErrorCode::kNotFound)) co_return removed;
  CO_TRY_STATUS(co_await disk_.sync_dir(folder));
  log_debug("removed {}", file_path);
  co_return Status();
}

}  // namespace covey
