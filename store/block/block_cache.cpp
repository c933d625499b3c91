#include "store/block/block_cache.h"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <optional>

#include "base/core/codec.h"
#include "base/core/round.h"
#include "store/block/block_rows.h"
#include "store/block/segment_format.h"
#include "store/meta/range_scan.h"

namespace covey {
namespace {

constexpr uint64_t kCacheFilesMin = 16;     // so one that goes takes little with it
constexpr uint64_t kCacheLeavesShare = 20;  // a 20th of its disk stays free
constexpr uint64_t kStalePlacesShare = 4;   // they are erased when a quarter of the cache has gone
constexpr size_t kCachePlacesAtOnce = 1024;
constexpr Duration kCacheLookEvery = std::chrono::seconds(5);

struct CachePlace {
  uint64_t file = 0;
  uint32_t start = 0, head_bytes = 0;
};

std::optional<CachePlace> decode_cache_place(std::string_view bytes) {
  Reader r(bytes);
  const CachePlace place{r.u64(), r.u32(), r.u32()};
  return r.done() ? std::optional(place) : std::nullopt;
}

std::string cache_file_name(uint64_t file) { return fmt::format("{:016x}.blocks", file); }

// Other files in the folder are left alone.
std::optional<uint64_t> cache_file_of(const std::string& name) {
  uint64_t file = 0;
  std::from_chars(name.data(), name.data() + name.size(), file, 16);
  return name == cache_file_name(file) ? std::optional(file) : std::nullopt;
}

}  // namespace

BlockCache::BlockCache(CacheOptions options, Runtime runtime, Kv& kv, MemoryShare& memory,
                       Fetch fetch)
    : options_(std::move(options)),
      file_bytes_(std::min<uint64_t>(kSegmentBytes, options_.bytes / kCacheFilesMin)),
      runtime_(runtime),
      kv_(kv),
      memory_(memory),
      fetch_(std::move(fetch)),
      misses_(runtime.clock) {
  usage_.size_bytes = options_.bytes;
}

std::string BlockCache::path_of(uint64_t file) const {
  return options_.dir + "/" + cache_file_name(file);
}

Task<Result<Blob>> BlockCache::get(BlockKey key, uint32_t offset, uint32_t size, TimePoint deadline,
                                   bool sealed) {
  if (!is_open_) (void)co_await open();
  Result<Blob> cached = co_await read(key, offset, size);
  if (cached) co_return cached;
  // On a slow line, progress puts the deadline of the fetch off. Who waits for it has no progress.
  const Duration allowed = deadline - runtime_.clock.now();
  const std::optional<Turns<BlockKey>::Turn> turn = co_await misses_.take(key, deadline);
  cached = co_await read(key, offset, size);
  if (cached) co_return cached;
  CO_TRY(const MemoryLease lease,
         co_await memory_.acquire(kBlockBytes, runtime_.clock.after(allowed)));
  CO_TRY(const Blob block, co_await fetch_(key, runtime_.clock.after(allowed), sealed));
  if (offset + uint64_t{size} > block.size())
    co_return fail(ErrorCode::kInvalid, "read beyond the end of the block");
  usage_.fetched_bytes += block.size();
  co_await changing_.acquire();
  if (is_open_) (void)note(co_await keep(key, block));
  changing_.release();
  co_return part_of_block(block, offset, size);
}

Task<Result<Blob>> BlockCache::read(BlockKey key, uint32_t offset, uint32_t size) {
  CO_TRY(const std::optional<KvValue> row,
         co_await kv_.read([&] { return kv_.get(block_row_key(TableId::kCache, key)); }));
  const std::optional<CachePlace> place = row ? decode_cache_place(row->bytes) : std::nullopt;
  if (!place || !files_.contains(place->file)) co_return fail(ErrorCode::kNotFound);
  auto opened = co_await runtime_.disk.open(path_of(place->file), Disk::Open::kRead);
  // Somebody has emptied the folder.
  if (opened.is(ErrorCode::kNotFound) && files_.contains(place->file)) is_open_ = false;
  CO_TRY(const std::unique_ptr<File> file, std::move(opened));
  CO_TRY(const Blob head_bytes, co_await file->read(place->start, place->head_bytes));
  const std::optional<RecordHead> head = decode_record_head(head_bytes.view(), place->file);
  if (!head || head->id != key.id || offset + uint64_t{size} > head->payload_bytes)
    co_return fail(ErrorCode::kCorrupt);
  const size_t first = offset / kChunkBytes * kChunkBytes;
  const size_t end = std::min<size_t>(round_up(offset + size, kChunkBytes), head->payload_bytes);
  CO_TRY(const Blob chunks,
         co_await file->read(place->start + place->head_bytes + first, end - first));
  if (chunks.size() != end - first) co_return fail(ErrorCode::kCorrupt);
  CO_TRY_STATUS(verify_chunks(head->chunk_crcs, first / kChunkBytes, chunks.view()));
  usage_.hit_bytes += size;
  co_return chunks.slice(offset - first, size);
}

// Reads go on without the cache. It is opened again after a pause.
Status BlockCache::note(Status done) {
  usage_.error = done ? "" : done.error().message;
  if (!done) is_open_ = false, open_again_at_ = runtime_.clock.after(kCacheLookEvery);
  return done;
}

Task<Status> BlockCache::open() {
  co_await changing_.acquire();
  Status done;
  if (!is_open_ && runtime_.clock.now() >= open_again_at_) {
    done = co_await list_files();
    is_open_ = done.has_value();
    if (!done) (void)note(done);  // only a block that was kept shows that an error is over
  }
  changing_.release();
  co_return done;
}

Task<Status> BlockCache::list_files() {
  newest_.reset();
  CO_TRY_STATUS(co_await runtime_.disk.make_dir(options_.dir));
  CO_TRY(const std::vector<std::string> names, co_await runtime_.disk.list(options_.dir));
  std::map<uint64_t, uint64_t> found;
  uint64_t bytes = 0;
  for (const std::string& name : names) {
    const std::optional<uint64_t> id = cache_file_of(name);
    if (!id) continue;
    CO_TRY(const std::unique_ptr<File> file,
           co_await runtime_.disk.open(path_of(*id), Disk::Open::kRead));
    bytes += found[*id] = file->size();
  }
  files_ = std::move(found), usage_.used_bytes = bytes;
  gone_bytes_ = options_.bytes;  // nobody knows
  while (usage_.used_bytes > options_.bytes) {
    CO_TRY_STATUS(co_await remove_oldest());
  }
  co_return Status();
}

Task<Status> BlockCache::remove_oldest() {
  if (files_.empty()) co_return fail(ErrorCode::kNoSpace, "the cache disk is nearly full");
  const uint64_t file = files_.begin()->first, bytes = files_.begin()->second;
  files_.erase(file);
  usage_.used_bytes -= bytes, gone_bytes_ += bytes;
  if (files_.empty()) newest_.reset();
  const Status removed = co_await runtime_.disk.remove(path_of(file));
  co_return removed.is(ErrorCode::kNotFound) ? Status() : removed;
}

// The high half of a file's id counts, and the low half is random. So a place that has outlived
// its file never fits another one.
Task<Status> BlockCache::begin_file() {
  newest_.reset();
  const uint64_t number = files_.empty() ? 1 : (files_.rbegin()->first >> 32) + 1;
  for (;;) {
    CO_TRY(const DiskSpace space, co_await runtime_.disk.space(options_.dir));
    if (space.free_bytes >= space.total_bytes / kCacheLeavesShare + file_bytes_) break;
    CO_TRY_STATUS(co_await remove_oldest());
  }
  const uint64_t file = number << 32 | runtime_.rng.next() >> 32;
  CO_TRY(newest_, co_await runtime_.disk.open(path_of(file), Disk::Open::kCreate));
  files_[file] = 0;
  co_return Status();
}

Task<Status> BlockCache::keep(BlockKey key, Blob payload) {
  // Without an owner: the cache does not tell the names of objects.
  RecordHead head = make_record(0, key.id, {}, key.home, payload.view());
  const uint64_t bytes = head.head_bytes() + payload.size();
  if (bytes > options_.bytes) co_return Status();
  while (usage_.used_bytes + bytes > options_.bytes) {
    CO_TRY_STATUS(co_await remove_oldest());
  }
  if (!newest_ || files_.rbegin()->second + bytes > file_bytes_) {
    CO_TRY_STATUS(co_await begin_file());
  }
  head.segment = files_.rbegin()->first;
  const uint64_t start = files_.rbegin()->second;
  files_.rbegin()->second += bytes, usage_.used_bytes += bytes;
  std::vector<Blob> pieces;
  pieces.push_back(Blob::own(encode_record_head(head)));
  pieces.push_back(std::move(payload));
  CO_TRY_STATUS(co_await newest_->write(start, std::move(pieces)));
  std::string place;
  Writer w(place);
  w.u64(head.segment), w.u32(static_cast<uint32_t>(start));
  w.u32(static_cast<uint32_t>(head.head_bytes()));
  WriteBatch batch;
  batch.put(block_row_key(TableId::kCache, key), place);
  (void)kv_.write_unlogged(std::move(batch));  // else the block is fetched once more
  unlogged_.put(block_row_key(TableId::kCache, key), std::move(place));
  if (unlogged_.ops().size() >= kCachePlacesAtOnce) (void)co_await log_places();
  co_return Status();
}

Task<Status> BlockCache::log_places() { return kv_.write(std::exchange(unlogged_, WriteBatch())); }

bool BlockCache::has_stale_places() const {
  return gone_bytes_ >= options_.bytes / kStalePlacesShare;
}

Job BlockCache::job() {
  Job job;
  job.name = "cache";
  job.pass = [this](Scope& scope) { return maintain(scope); };
  job.pause = every(kCacheLookEvery);
  job.due = [this] { return !is_open_ || has_stale_places() || !unlogged_.empty(); };
  return job;
}

Task<Status> BlockCache::maintain(Scope& scope) {
  (void)co_await log_places();  // a full metadata disk costs only cache hits after a crash
  (void)co_await open();        // usage() has the error
  if (!is_open_ || !has_stale_places()) co_return Status();
  gone_bytes_ = 0;
  for (RangeScan scan(kv_, table_begin(TableId::kCache));
       !scan.done() && !scope.stop_requested();) {
    CO_TRY(const RangeScan::Page page, co_await scan.next(kCachePlacesAtOnce));
    WriteBatch batch;
    for (const RangeScan::Row& row : page) {
      const std::optional<CachePlace> place = decode_cache_place(row.value);
      if (!place || !files_.contains(place->file)) batch.erase(row.key);
    }
    if (!batch.empty()) {
      CO_TRY_STATUS(kv_.write_unlogged(std::move(batch)));
    }
    co_await runtime_.loop.yield();
  }
  co_return Status();
}

}  // namespace covey
