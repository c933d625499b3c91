#include "store/meta/snapshot_file.h"

#include <algorithm>
#include <utility>

#include "base/async/work_budget.h"
#include "base/core/limits.h"
#include "store/meta/row_sorter.h"
#include "store/meta/snapshots.h"

namespace covey {
namespace {

constexpr uint64_t kSyncBytes = 2 * kMiB;
constexpr size_t kFoldBytes = 8 * kMiB;  // of rows that go into the target at once

std::string folder_of(const std::string& path) { return path.substr(0, path.rfind('/')); }

std::vector<Blob> one_piece(std::string bytes) {
  std::vector<Blob> pieces;
  pieces.push_back(Blob::own(std::move(bytes)));
  return pieces;
}

// The size of a snapshot is not known in advance, and the journal usually shares its disk.
Task<Status> check_reserve(Disk& disk, std::string folder) {
  CO_TRY(const DiskSpace space, co_await disk.space(folder));
  if (space.free_bytes >= snapshot_reserve(space.total_bytes)) co_return Status();
  co_return fail(ErrorCode::kNoSpace,
                 "not enough space for the snapshot in " + folder + "; free up space on that disk");
}

std::unexpected<Error> snapshot_is_in_the_way() {
  return fail(ErrorCode::kOverloaded, "the metadata store is busy; try again");
}

// Keeps a snapshot's speed, and ends it when it is no longer wanted.
struct SnapshotPace {
  const SnapshotSource& source;
  WorkBudget budget;

  Task<Status> after(uint64_t bytes, bool haste) {
    if (source.cancelled) co_return snapshot_is_in_the_way();
    if (!haste) co_return co_await budget.rest(bytes);
    budget.begin();
    co_return Status();
  }
};

// The target is held only for this part.
Task<Status> sort_rows(Disk& disk, SnapshotPace& pace, RowSorter& sorter, std::string folder) {
  FoldTarget& target = pace.source.target;
  RowSink each = [&sorter](std::string_view key, std::string_view value) {
    sorter.add(key, value);
  };
  CO_TRY(std::unique_ptr<FoldCheck> scan, target.scan(std::move(each)));
  for (uint64_t read = kPieceBytes;; read += kPieceBytes) {
    Result<bool> done = false;
    std::function<void()> step = [&scan, &sorter, &done] {
      done = scan->step(kPieceBytes);
      if (done && (*done || sorter.is_full())) sorter.sort();
    };
    co_await target.aside(std::move(step));
    if (!done) co_return std::unexpected<Error>(done.error());
    if (*done) co_return Status();
    if (target.wants_cursors_back()) co_return snapshot_is_in_the_way();
    if (sorter.is_full()) {
      CO_TRY_STATUS(co_await check_reserve(disk, folder));
      CO_TRY_STATUS(co_await sorter.spill());
    }
    CO_TRY_STATUS(co_await pace.after(kPieceBytes, target.wants_haste(read)));
  }
}

Task<Status> write_rows(Disk& disk, Clock& clock, const SnapshotSource& source,
                        KvSnapshot& snapshot, std::string path, uint64_t bytes_per_second) {
  // The rows pass twice: into the sorter, and out of it.
  SnapshotPace pace{source, WorkBudget(clock, nullptr, {.bytes_per_second = 2 * bytes_per_second})};
  RowSorter sorter(disk, path + ".runs", source.sort_bytes);
  CO_TRY_STATUS(co_await sort_rows(disk, pace, sorter, folder_of(path)));
  CO_TRY_STATUS(co_await sorter.begin_merge());
  Status gone = co_await disk.remove(path);
  if (!gone && !gone.is(ErrorCode::kNotFound)) co_return gone;
  CO_TRY(std::unique_ptr<File> file, co_await disk.open(path, Disk::Open::kCreate));
  const std::string header = encode_snapshot_header(snapshot);
  uint64_t at = header.size(), synced = 0;
  CO_TRY_STATUS(co_await file->write(0, one_piece(header)));
  for (uint32_t number = 0;; ++number) {
    CO_TRY(RowSorter::Rows rows, co_await sorter.next(kPieceBytes));
    const bool last = rows.count == 0;
    snapshot.rows += rows.count;
    std::string piece = last ? encode_end(header, number, snapshot.rows)
                             : encode_piece(header, number, rows.count, std::move(rows.payload));
    const size_t bytes = piece.size();
    CO_TRY_STATUS(co_await file->write(at, one_piece(std::move(piece))));
    at += bytes;
    // Synced as it goes: a sync of everything at the end would hold up the journal's.
    if (last || at - synced >= kSyncBytes) {
      CO_TRY_STATUS(co_await file->sync());
      synced = at;
    }
    if (last) break;
    if (synced == at) {
      CO_TRY_STATUS(co_await check_reserve(disk, folder_of(path)));
    }
    CO_TRY_STATUS(co_await pace.after(bytes, false));
  }
  snapshot.bytes = at;
  co_return Status();
}

Status take_rows(std::string_view payload, uint32_t rows, std::string& last_key,
                 const RowSink& each) {
  for (uint32_t n = 0; n < rows; ++n) {
    std::optional<SnapshotRow> row = take_row(payload);
    if (!row) return fail(ErrorCode::kCorrupt, "malformed row");
    if (row->key <= last_key) return fail(ErrorCode::kCorrupt, "rows are out of order");
    last_key = row->key;
    if (each) each(row->key, row->value);
  }
  return payload.empty()
             ? Status()
             : fail(ErrorCode::kCorrupt, "unexpected data after the last row of a chunk");
}

Task<Result<KvSnapshot>> read_all(File& file, const RowSink& each,
                                  std::function<Task<Status>()>& after_piece) {
  CO_TRY(Blob header, co_await file.read(0, kSnapshotHeaderBytes));
  CO_TRY(KvSnapshot snapshot, decode_snapshot_header(header.view()));
  uint64_t at = kSnapshotHeaderBytes;
  std::string last_key;
  for (uint32_t number = 0;; ++number) {
    CO_TRY(Blob bytes, co_await file.read(at, kPieceHeadBytes + kPieceBytes));
    std::string_view view = bytes.view();
    std::optional<PieceHead> head = decode_piece_head(view);
    if (!head || head->number != number)
      co_return fail(ErrorCode::kCorrupt, "damaged or truncated at byte " + std::to_string(at));
    if (view.size() < kPieceHeadBytes + head->payload_bytes) {
      CO_TRY(bytes, co_await file.read(at, kPieceHeadBytes + head->payload_bytes));
      view = bytes.view();
    }
    std::string_view payload = view.substr(kPieceHeadBytes);
    payload = payload.substr(0, head->payload_bytes);
    if (!piece_intact(header.view(), view.substr(0, kPieceHeadBytes), payload))
      co_return fail(ErrorCode::kCorrupt, "damaged or truncated at byte " + std::to_string(at));
    at += kPieceHeadBytes + head->payload_bytes;
    if (head->end) {
      if (decode_end(payload) != snapshot.rows)
        co_return fail(ErrorCode::kCorrupt, "row count mismatch");
      break;
    }
    CO_TRY_STATUS(take_rows(payload, head->rows, last_key, each));
    snapshot.rows += head->rows;
    if (after_piece) {
      CO_TRY_STATUS(co_await after_piece());
    }
  }
  snapshot.bytes = at;
  co_return snapshot;
}

Task<Status> unless(bool cancelled) {
  if (cancelled) co_return fail(ErrorCode::kOverloaded, "cancelled");
  co_return Status();
}

std::unexpected<Error> about(const std::string& path, const Error& error) {
  return fail(error.code, path + ": " + error.message);
}

}  // namespace

Task<Result<KvSnapshot>> write_snapshot(Disk& disk, Clock& clock, SnapshotSource source,
                                        KvSnapshot snapshot, std::string path,
                                        uint64_t bytes_per_second) {
  const std::string fresh = path + ".new";
  Status done = co_await write_rows(disk, clock, source, snapshot, fresh, bytes_per_second);
  if (done) {
    std::function<Task<Status>()> go_on = [&source] { return unless(source.cancelled); };
    auto found = co_await read_snapshot(disk, fresh, {}, std::move(go_on));
    if (!found) done = std::unexpected<Error>(found.error());
    if (found && found->rows != snapshot.rows)
      done = fail(ErrorCode::kCorrupt, fresh + " failed verification after it was written");
  }
  if (done) done = co_await disk.rename(fresh, path);
  if (done) done = co_await disk.sync_dir(folder_of(path));
  if (done) co_return snapshot;
  (void)co_await disk.remove(fresh);
  co_return std::unexpected<Error>(done.error());
}

Task<Result<KvSnapshot>> read_snapshot(Disk& disk, std::string path, RowSink each,
                                       std::function<Task<Status>()> after_piece) {
  CO_TRY(std::unique_ptr<File> file, co_await disk.open(path, Disk::Open::kRead));
  auto found = co_await read_all(*file, each, after_piece);
  if (!found) co_return about(path, found.error());
  co_return std::move(found);
}

Task<Result<KvSnapshot>> read_snapshot_header(Disk& disk, std::string path) {
  CO_TRY(std::unique_ptr<File> file, co_await disk.open(path, Disk::Open::kRead));
  CO_TRY(Blob header, co_await file->read(0, kSnapshotHeaderBytes));
  auto snapshot = decode_snapshot_header(header.view());
  if (!snapshot) co_return about(path, snapshot.error());
  snapshot->bytes = file->size();
  co_return std::move(snapshot);
}

namespace {

// Collects rows into tables and folds them.
struct Restorer {
  FoldTarget& target;
  FoldPosition position;
  std::shared_ptr<MemTable> table = std::make_shared<MemTable>();

  Task<Status> fold_if(size_t above_bytes) {
    if (table->bytes() < above_bytes) co_return Status();
    std::shared_ptr<const MemTable> full = std::exchange(table, std::make_shared<MemTable>());
    co_return co_await target.fold(std::move(full), position);
  }
};

}  // namespace

Task<Result<KvSnapshot>> restore_snapshot(Disk& disk, std::string path, FoldTarget& target) {
  CO_TRY(KvSnapshot header, co_await read_snapshot_header(disk, path));
  Restorer into{target, {header.sequence, header.generation}};
  RowSink each = [&into](std::string_view key, std::string_view value) {
    into.table->set(std::string(key), std::string(value), 0);
  };
  std::function<Task<Status>()> after = [&into] { return into.fold_if(kFoldBytes); };
  CO_TRY(KvSnapshot found,
         co_await read_snapshot(disk, std::move(path), std::move(each), std::move(after)));
  CO_TRY_STATUS(co_await into.fold_if(0));
  co_return found;
}

}  // namespace covey
