#include "store/block/segment_recovery.h"

#include <algorithm>

#include "base/async/together.h"
#include "base/core/codec.h"
#include "base/core/human.h"
#include "base/core/log.h"
#include "base/core/seeded_bug.h"
#include "store/block/block_rows.h"
#include "store/block/segment_options.h"
#include "store/meta/keyspace.h"

namespace covey {
namespace {

constexpr size_t kScanBytes = 4 * kMiB;  // looked through at a time for the next record
constexpr size_t kSegmentsOpenedAtOnce = 8;
constexpr size_t kErasedAtOnce = 4096;

}  // namespace

SegmentRecovery::SegmentRecovery(Runtime runtime, Kv& kv, SegmentFiles& files, BlockIndex& index,
                                 Tiers& tiers, uint64_t segment_bytes,
                                 std::function<void(BlockKey)> recovered)
    : runtime_(runtime),
      kv_(kv),
      files_(files),
      index_(index),
      tiers_(tiers),
      segment_bytes_(segment_bytes),
      recovered_(std::move(recovered)) {}

Task<Status> SegmentRecovery::run() {
  CO_TRY_STATUS(co_await forget_old_index());
  CO_TRY_STATUS(read_rows());
  for (size_t dir = 0; dir < files_.dirs().size(); ++dir) {
    std::string folder = files_.folder(dir);
    CO_TRY_STATUS(co_await runtime_.disk.make_dir(folder));
    CO_TRY_STATUS(co_await runtime_.disk.sync_dir(files_.dirs()[dir]));
    CO_TRY(std::vector<std::string> names, co_await runtime_.disk.list(folder));
    std::vector<uint64_t> ids;
    for (const std::string& name : names) {
      if (name.ends_with(".new")) {  // never used: it was not renamed
        CO_TRY_STATUS(co_await runtime_.disk.remove(folder + "/" + name));
        continue;
      }
      const std::optional<uint64_t> id = SegmentFiles::id_of(name);
      if (!id) {
        log_warn("ignoring {}/{}: not a segment file", folder, name);
      } else if (files_.contains(*id) && !files_.at(*id).missing) {
        log_warn("ignoring {}/{}: {} has the same name", folder, name, files_.path(*id));
      } else {
        ids.push_back(*id);
      }
    }
    CO_TRY_STATUS(co_await open_segments(std::move(ids), dir));
    CO_TRY_STATUS(co_await tiers_.active(tiers_.of_dir(dir)).open(dir));
  }
  co_return co_await save_found(0);
}

// The next start need not read again what this one has read, also when it comes soon.
Task<Status> SegmentRecovery::save_found(uint64_t unless_below) {
  if (unsaved_bytes_ <= unless_below) co_return Status();
  unsaved_bytes_ = 0;
  Status saved = co_await kv_.fold();
  if (saved.is(ErrorCode::kNoSpace)) co_return Status();  // a full disk serves reads all the same
  co_return saved;
}

// Until blocks stood under their home partition the index was another: it is made again from the
// segments, all of them read from the start.
Task<Status> SegmentRecovery::forget_old_index() {
  std::string begin = table_begin(TableId::kBlockIndex);
  std::string end = table_end(TableId::kSegments);
  auto first = kv_.scan(begin, table_begin(TableId::kBlockDebts));
  bool old = first->valid() && !decode_block_row_key(first->key());
  CO_TRY_STATUS(first->status());
  first.reset();
  while (old) {
    // Positions first: one that outlives the index it speaks for would hide blocks.
    WriteBatch batch;
    for (TableId table : {TableId::kSegments, TableId::kBlockDebts, TableId::kBlockIndex}) {
      begin[0] = static_cast<char>(table);
      end[0] = static_cast<char>(static_cast<uint8_t>(table) + 1);
      auto rows = kv_.scan(begin, end);
      for (; rows->valid() && batch.ops().size() < kErasedAtOnce; rows->next())
        batch.erase(std::string(rows->key()));
      CO_TRY_STATUS(rows->status());
    }
    old = !batch.empty();
    if (old) {
      CO_TRY_STATUS(co_await kv_.write(std::move(batch)));
    }
  }
  co_return Status();
}

// The segment counts as missing until its file is found.
Segment& SegmentRecovery::add(uint64_t id) {
  Segment& segment = files_.add(id);
  segment.written = runtime_.clock.now();
  files_.set_missing(id);
  return segment;
}

Status SegmentRecovery::read_rows() {
  auto rows = kv_.scan(table_begin(TableId::kSegments), table_end(TableId::kSegments));
  for (; rows->valid(); rows->next()) {
    Reader key(rows->key().substr(1));
    const uint64_t id = key.u64_be();
    if (!key.done()) continue;  // SegmentFiles::use_key
    Segment& segment = add(id);
    Reader r(rows->value());
    segment.end = r.u64();
    segment.used = r.u64();
    segment.dead = r.u64();
    if (!r.done())
      return fail(ErrorCode::kCorrupt, "cannot decode the metadata record of a segment");
  }
  return rows->status();
}

Task<Status> SegmentRecovery::open_segments(std::vector<uint64_t> ids, size_t dir) {
  std::set<uint64_t> without_row;
  for (const uint64_t id : ids)
    if (!files_.contains(id)) add(id), without_row.insert(id);
  auto open = [&](size_t i) { return find_file(ids[i], dir); };
  CO_TRY_STATUS(co_await for_each_at_once(runtime_.loop, ids.size(), kSegmentsOpenedAtOnce, open));
  for (const uint64_t id : ids) {
    if (!without_row.contains(id) && files_.at(id).end >= files_.at(id).file_bytes) continue;
    auto opened = co_await runtime_.disk.open(files_.path(id), Disk::Open::kReadWrite);
    if (opened.is(ErrorCode::kIo)) {
      log_warn("{}; treating the newest blocks in this file as missing", opened.error().message);
      if (without_row.contains(id)) files_.remove(id);  // else compaction would take it for empty
      continue;
    }
    CO_TRY(const std::unique_ptr<File> file, std::move(opened));
    CO_TRY_STATUS(co_await scan(id, *file));
  }
  co_return Status();
}

// One unreadable file must not keep the node from starting, and from repairing its blocks.
Task<Status> SegmentRecovery::find_file(uint64_t id, size_t dir) {
  Status found = co_await files_.set_found(id, dir, segment_bytes_);
  co_return found.is(ErrorCode::kIo) ? Status() : found;
}

// Reads records from the remembered end on. What is not a record there is a torn write, never
// acknowledged, unless valid records follow: those count, the hole does not.
Task<Status> SegmentRecovery::scan(uint64_t id, File& file) {
  uint64_t at = files_.at(id).end;
  uint64_t window_at = at;
  Blob window;  // the file's bytes from window_at on: small records share one read
  auto held = [&](uint64_t from, uint64_t bytes) {
    return from >= window_at && from + bytes <= window_at + window.size();
  };
  const uint64_t began = at;
  size_t holes = 0;
  bool in_hole = false;
  std::vector<std::pair<BlockKey, BlockPlace>> found;
  while (at + kRecordFixedBytes < file.size()) {
    uint64_t head_bytes = std::min<uint64_t>(kRecordHeadBytesMax, file.size() - at);
    if (!held(at, head_bytes)) {
      CO_TRY(window, co_await file.read(at, kScanBytes));
      window_at = at;
      if (!held(at, head_bytes)) break;  // somebody cut the file
    }
    auto head = decode_record_head(window.view().substr(at - window_at, head_bytes), id);
    Blob payload;
    if (head) {
      uint64_t from = at + head->head_bytes();
      if (held(from, head->payload_bytes)) {
        payload = window.slice(from - window_at, head->payload_bytes);
      } else {  // the rest of it
        std::string bytes(window.view().substr(from - window_at));
        CO_TRY(Blob rest,
               co_await file.read(from + bytes.size(), head->payload_bytes - bytes.size()));
        payload = Blob::own(bytes.append(rest.view()));
      }
    }
    if (!head || payload.size() != head->payload_bytes ||
        !verify_chunks(head->chunk_crcs, 0, payload.view())) {
      in_hole = true;
      at += kRecordAlign;
      continue;
    }
    // A large write begins at the next multiple: what it skips is no hole.
    if (in_hole && at - files_.at(id).end >= kDirectAlign) ++holes;
    in_hole = false;
    Segment& segment = files_.at(id);
    BlockPlace place{id, static_cast<uint32_t>(at), static_cast<uint32_t>(head->head_bytes()),
                     head->payload_bytes};
    // Written again: a sync that failed before the process died may have left it in the page cache
    // only, where no later sync takes it from.
    if (!SEEDED_BUG("block-recovered-unsynced")) {
      std::vector<Blob> record;
      record.push_back(Blob::copy(window.view().substr(at - window_at, head->head_bytes())));
      record.push_back(payload);
      CO_TRY_STATUS(co_await file.write(at, std::move(record)));
    }
    segment.used += place.record_bytes();
    segment.end = at = head->end_of(at);
    auto dropped = index_.refused_for_good(head->id.version);
    if (dropped && *dropped) {
      index_.count_garbage(place);
    } else {
      found.emplace_back(BlockKey{head->home, head->id}, place);
    }
  }
  if (holes > 0)
    log_warn(
        "{}: found {} without valid records; the affected blocks will be fetched from other nodes",
        files_.path(id), human_count(holes, "region"));
  // Sealed: nothing more to learn from it. What was reserved beyond its records is given back.
  Segment& segment = files_.at(id);
  // A file that has no valid record and is not this segment by its header stays as it is.
  CO_TRY(const Blob header, co_await file.read(0, kSegmentHeaderBytes));
  const bool is_foreign =
      segment.used == 0 && decode_segment_header(header.view()).value_or(0) != id;
  if (is_foreign)
    log_warn("ignoring {}: the segment header does not match the file name", files_.path(id));
  Status cut;
  if (!is_foreign) cut = co_await file.truncate(segment.end);
  if (!cut)
    log_warn("cannot release the unused space of {}: {}", files_.path(id), to_string(cut.error()));
  if (!SEEDED_BUG("block-recovered-unsynced")) {
    CO_TRY_STATUS(co_await file.sync());
  }
  for (const auto& [key, place] : found) {
    WriteBatch batch;
    BlockIndex::remember(batch, key, place);
    CO_TRY_STATUS(co_await kv_.write_bulk(std::move(batch)));
    recovered_(key);
  }
  segment.end = std::max<uint64_t>(segment.end, file.size());
  WriteBatch batch;
  files_.remember(batch, id);
  CO_TRY_STATUS(co_await kv_.write_bulk(std::move(batch)));
  unsaved_bytes_ += segment.end - began;
  co_return co_await save_found(kUnsavedSegments * segment_bytes_);
}

}  // namespace covey
