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
constexpr uint64_t kUnsavedSegments = 2;  // that a long scan would have to repeat after a crash

}  // namespace

SegmentRecovery::SegmentRecovery(const SegmentOptions& options, Runtime runtime, Kv& kv,
                                 SegmentFiles& files, BlockIndex& index, Tiers& tiers,
                                 std::function<void(BlockKey)> recovered)
    : options_(options),
      runtime_(runtime),
      kv_(kv),
      files_(files),
      index_(index),
      tiers_(tiers),
      recovered_(std::move(recovered)) {}

Task<Result<bool>> SegmentRecovery::run() {
  CO_TRY_STATUS(co_await forget_old_index());
  CO_TRY_STATUS(read_rows());
  CO_TRY(const std::optional<uint64_t> missing_digest, index_.saved().load());
  for (size_t dir = 0; dir < files_.dirs().size(); ++dir) {
    CO_TRY_STATUS(co_await list_dir(dir));
  }
  CO_TRY_STATUS(co_await open_all(missing_digest));
  if (!matches_) index_.saved().forget_newest();
  for (const Listed file : listed_) {
    CO_TRY_STATUS(co_await scan_if_longer(file));
  }
  for (size_t dir = 0; dir < files_.dirs().size(); ++dir) {
    CO_TRY_STATUS(co_await tiers_.active(tiers_.of_dir(dir)).open(dir));
  }
  CO_TRY_STATUS(co_await save_found(0));
  co_return matches_;
}

Task<Status> SegmentRecovery::list_dir(size_t dir) {
  const std::string folder = files_.folder(dir);
  CO_TRY_STATUS(co_await runtime_.disk.make_dir(folder));
  CO_TRY_STATUS(co_await runtime_.disk.sync_dir(files_.dirs()[dir]));
  CO_TRY(const std::vector<std::string> names, co_await runtime_.disk.list(folder));
  for (const std::string& name : names) {
    if (name.ends_with(".new")) {  // never used: it was not renamed
      CO_TRY_STATUS(co_await runtime_.disk.remove(folder + "/" + name));
    } else if (const std::optional<uint64_t> id = SegmentFiles::id_of(name)) {
      listed_.push_back({*id, dir});
      if (!files_.contains(*id)) without_row_.insert(*id);
    } else {
      log_warn("ignoring {}/{}: not a segment file", folder, name);
    }
  }
  co_return Status();
}

// Removes the files from the list that need not be opened now. An older copy of a directory lacks
// its newest segment, or has a shorter one, so that one speaks for the others.
std::vector<SegmentRecovery::Listed> SegmentRecovery::take_settled() {
  std::set<size_t> with_newest;
  for (const Listed& file : listed_)
    if (files_.contains(file.id) && files_.at(file.id).newest) with_newest.insert(file.dir);
  const auto must_open = [&](const Listed& file) {
    if (!files_.contains(file.id) || !with_newest.contains(file.dir)) return true;
    return files_.at(file.id).newest && !SEEDED_BUG("checkpoint-newest-unopened");
  };
  auto first = std::stable_partition(listed_.begin(), listed_.end(), must_open);
  first += std::min(listed_.end() - first, static_cast<std::ptrdiff_t>(options_.open_files_max));
  std::vector<Listed> settled(first, listed_.end());
  listed_.erase(first, listed_.end());
  return settled;
}

Task<Status> SegmentRecovery::open_all(std::optional<uint64_t> missing_digest) {
  const bool has_duplicates = [&] {
    std::vector<uint64_t> ids;
    for (const Listed& file : listed_) ids.push_back(file.id);
    std::ranges::sort(ids);
    return std::ranges::adjacent_find(ids) != ids.end();
  }();
  std::vector<Listed> settled;
  if (missing_digest && !has_duplicates) settled = take_settled();
  CO_TRY_STATUS(co_await open_files(listed_));
  for (const Listed& file : settled) files_.set_listed(file.id, file.dir);
  const auto matches = [&] {
    return missing_digest &&
           (*missing_digest == files_.missing_digest() || SEEDED_BUG("changelog-files-unchecked"));
  };
  if (!matches()) {
    files_.forget_listed();
    CO_TRY_STATUS(co_await open_files(settled));
    listed_.insert(listed_.end(), settled.begin(), settled.end());
  }
  matches_ = matches();
  co_return Status();
}

// The next start need not read again what this one has read, also when it comes soon.
Task<Status> SegmentRecovery::save_found(uint64_t unless_below) {
  if (unsaved_bytes_ <= unless_below) co_return Status();
  unsaved_bytes_ = 0;
  co_return co_await fold();
}

Task<Status> SegmentRecovery::fold() {
  Status saved = co_await kv_.fold();
  if (!saved.is(ErrorCode::kNoSpace)) co_return saved;
  index_.saved().note_unlogged();  // a full disk serves reads all the same
  co_return Status();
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
    (void)r.u64();  // its garbage, for older releases; SavedCounts has the current figure
    if (!r.done())
      return fail(ErrorCode::kCorrupt, "cannot decode the metadata record of a segment");
  }
  return rows->status();
}

// One directory after the other, so that the first readable file of a name counts.
Task<Status> SegmentRecovery::open_files(const std::vector<Listed>& files) {
  for (size_t dir = 0; dir < files_.dirs().size(); ++dir) {
    std::vector<Listed> here;
    for (const Listed& file : files) {
      if (file.dir != dir) continue;
      if (!files_.contains(file.id)) add(file.id);
      if (files_.at(file.id).missing) {
        here.push_back(file);
      } else {
        log_warn("ignoring {}/{}: {} has the same name", files_.folder(dir),
                 SegmentFiles::name(file.id), files_.path(file.id));
      }
    }
    auto open = [&](size_t i) { return find_file(here[i]); };
    CO_TRY_STATUS(
        co_await for_each_at_once(runtime_.loop, here.size(), kSegmentsOpenedAtOnce, open));
  }
  co_return Status();
}

// One unreadable file must not keep the node from starting, and from repairing its blocks.
Task<Status> SegmentRecovery::find_file(Listed file) {
  Status found = co_await files_.set_found(file.id, file.dir, options_.segment_bytes);
  co_return found.is(ErrorCode::kIo) ? Status() : found;
}

Task<Status> SegmentRecovery::scan_if_longer(Listed listed) {
  const Segment* segment = files_.find(listed.id);
  if (!segment || segment->dir != listed.dir) co_return Status();
  const bool has_row = !without_row_.contains(listed.id);
  if (has_row && segment->end >= segment->file_bytes) co_return Status();
  auto opened = co_await runtime_.disk.open(files_.path(listed.id), Disk::Open::kReadWrite);
  if (opened.is(ErrorCode::kIo)) {
    log_warn("{}; treating the newest blocks in this file as missing", opened.error().message);
    if (!has_row) files_.remove(listed.id);  // else compaction would take it for empty
    matches_ = false;
    co_return Status();
  }
  CO_TRY(const std::unique_ptr<File> file, std::move(opened));
  co_return co_await scan(listed.id, *file);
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
  Found found;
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
    index_.count_record(place);
    files_.at(id).end = at = head->end_of(at);
    if (!index_.refused_for_good(head->id.version).value_or(false))
      found.emplace_back(BlockKey{head->home, head->id}, place);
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
  // As in is_counted(), but without records to tell which blocks the index still names here.
  if (without_row_.contains(id) && is_foreign) matches_ = false;
  Status cut;
  if (!is_foreign) cut = co_await file.truncate(segment.end);
  if (!cut)
    log_warn("cannot release the unused space of {}: {}", files_.path(id), to_string(cut.error()));
  if (!SEEDED_BUG("block-recovered-unsynced")) {
    CO_TRY_STATUS(co_await file.sync());
  }
  segment.file_bytes = segment.end = std::max<uint64_t>(segment.end, file.size());
  CO_TRY_STATUS(co_await add_found(id, std::move(found)));
  if (!matches_) unsaved_bytes_ += std::max<uint64_t>(files_.at(id).end - began, 1);
  co_return co_await save_found(kUnsavedSegments * options_.segment_bytes);
}

// The index may still name a block in a file that compaction has removed. If that file comes back,
// the block is live, but the saved counts do not include it.
bool SegmentRecovery::is_counted(const BlockKey& key) const {
  const std::optional<BlockPlace> place = index_.find(key).value_or(std::nullopt);
  return !place || !without_row_.contains(place->segment);
}

// Without a checkpoint these may be millions, and the index is recounted anyway. They bypass the
// journal then, and so does the position, which a fold writes after them.
Task<Status> SegmentRecovery::add_found(uint64_t id, Found found) {
  for (const auto& [key, place] : found) {
    recovered_(key);
    if (matches_ && is_counted(key) && index_.add(key, place, WriteBatch())) continue;
    matches_ = false;
    // A later replay of the journal could otherwise erase the row again, behind the position.
    if (!std::exchange(has_folded_, true)) {
      CO_TRY_STATUS(co_await fold());
    }
    WriteBatch batch;
    BlockIndex::remember(batch, key, place);
    CO_TRY_STATUS(co_await kv_.write_bulk(std::move(batch)));
  }
  if (matches_) {
    index_.saved().note_end(id);
    co_return Status();
  }
  WriteBatch batch;
  files_.remember(batch, id);
  co_return co_await kv_.write_bulk(std::move(batch));
}

}  // namespace covey
