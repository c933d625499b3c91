#include "store/sync/purge.h"

#include <set>

#include "base/core/limits.h"
#include "proto/rows.pb.h"
#include "store/merged/hint_rows.h"
#include "store/meta/keyspace.h"
#include "store/meta/range_scan.h"
#include "store/meta/table_traits.h"
#include "store/register/entry.h"
#include "store/register/usage.h"
#include "store/register/walk.h"

namespace covey {

namespace {

constexpr size_t kPurgeBatchRows = 1000, kPurgeBatchBytes = 32 * kKiB;
// With more, all attachments stay until the next purge of the partition.
constexpr size_t kKeptOwnersMax = 100'000;
constexpr auto kPurgedTables = tables_with<[](TableTraits t) { return t.purged; }>();

// Returns false, and halves `batch_bytes`, if the caller must repeat the batch with fewer rows.
Task<Result<bool>> write_or_shrink(Kv& kv, WriteBatch batch, size_t& batch_bytes,
                                   const std::function<bool()>& go_on) {
  if (go_on && !go_on())
    co_return fail(ErrorCode::kCancelled, "the partition has been reassigned to this node");
  const Status written = co_await kv.write(std::move(batch));
  if (written.is(ErrorCode::kTooLarge) && batch_bytes > 1) {
    batch_bytes /= 2;
    co_return false;
  }
  CO_TRY_STATUS(written);
  co_return true;
}

// Which attachments a joined row needs; the owner of each is a version.
void add_owners(TableId table, const MergedRow& row, std::set<VersionId>& owners) {
  if (owners.size() >= kKeptOwnersMax) return;
  for (const Sibling& one : row.siblings) {
    if (one.version != VersionId{}) owners.insert(one.version);
    rows::UploadRow upload;
    rows::HeadRow head;
    if (table != TableId::kAvailableUploads || !upload.ParseFromString(one.row) ||
        !head.ParseFromString(upload.head()))
      continue;
    if (auto version = VersionId::from_bytes(head.version())) owners.insert(*version);
  }
}

// This node may have taken writes to available buckets that nobody else has: it was cut off while
// the layout changed. Its rows become hints, which are handed over and then forgotten. Returns
// whose attachments have to stay with them.
Task<Result<std::set<VersionId>>> keep_as_hints(Kv& kv, PartitionId partition,
                                                std::function<bool()> go_on) {
  std::set<VersionId> owners;
  for (TableId table : kJoinedTables) {
    for (RangeScan scan(kv, hint_prefix(table, partition));
         !scan.done() && owners.size() < kKeptOwnersMax;) {
      CO_TRY(const RangeScan::Page page, co_await scan.next(kPurgeBatchRows));
      for (const RangeScan::Row& row : page) {
        CO_TRY(const Hint hint, decode_hint(row.value));
        add_owners(table, hint.row, owners);
      }
    }
    const std::string begin = register_store_prefix(table, partition);
    size_t batch_bytes = kPurgeBatchBytes;
    bool more = true;
    while (more) {
      co_await kv.load_rows(begin, prefix_end(begin), kPurgeBatchRows);
      WriteBatch batch;
      std::vector<std::pair<std::string, std::string>> found;
      {
        auto rows = kv.scan(begin, prefix_end(begin));
        for (size_t bytes = 0; rows->valid() && bytes < batch_bytes; rows->next()) {
          found.emplace_back(rows->key(), rows->value());
          bytes += 2 * rows->key().size() + rows->value().size();
        }
        CO_TRY_STATUS(rows->status());
        more = rows->valid();
      }
      for (auto& [key, value] : found) {
        CO_TRY(EntryView entry, view_entry(value));
        Hint hint;
        CO_TRY(hint.row, decode_merged(entry.row));
        RegisterKey row_key{table, partition, key.substr(begin.size())};
        std::string kept_key = hint_key(row_key);
        CO_TRY(auto kept, kv.get(kept_key));
        if (kept) {
          CO_TRY(Hint before, decode_hint(kept->bytes));
          hint.row.join(before.row);
          hint.actor = before.actor;
        }
        add_owners(table, hint.row, owners);
        batch.put(std::move(kept_key), encode_hint(hint));
        batch.erase(std::move(key));
      }
      CO_TRY(const bool fits, co_await write_or_shrink(kv, std::move(batch), batch_bytes, go_on));
      if (!fits) more = true;
    }
  }
  co_return owners;
}

Task<Status> erase_rows(Kv& kv, std::string prefix, std::function<bool(const KvIterator&)> goes,
                        std::function<bool()> go_on) {
  std::string behind = prefix;
  const std::string end = prefix_end(prefix);
  size_t batch_bytes = kPurgeBatchBytes;
  for (bool more = true; more;) {
    const std::string first = behind;
    co_await kv.load_rows(behind, end, kPurgeBatchRows);
    WriteBatch batch;
    {
      auto rows = kv.scan(behind, end);
      size_t seen = 0, bytes = 0;
      for (; rows->valid() && seen < kPurgeBatchRows && bytes < batch_bytes; rows->next(), ++seen) {
        bytes += rows->key().size();
        behind = std::string(rows->key()) + '\0';
        if (goes(*rows)) batch.erase(std::string(rows->key()));
      }
      CO_TRY_STATUS(rows->status());
      more = rows->valid();
    }
    CO_TRY(const bool fits, co_await write_or_shrink(kv, std::move(batch), batch_bytes, go_on));
    if (!fits) {
      behind = first;
      more = true;
    }
  }
  co_return Status();
}

}  // namespace

Task<Status> purge_partition(Kv& kv, PartitionId partition, std::function<bool()> go_on) {
  // Whatever becomes of this: what the partition's buckets hold is no longer known.
  std::string counted = counted_store_key(partition);
  CO_TRY(auto known, co_await kv.read([&] { return kv.get(counted); }));
  if (known) {
    WriteBatch batch;
    batch.erase(std::move(counted));
    CO_TRY_STATUS(co_await kv.write(std::move(batch)));
  }
  CO_TRY(std::set<VersionId> kept, co_await keep_as_hints(kv, partition, go_on));
  for (TableId table : kPurgedTables) {
    if (table == TableId::kAttachments && kept.size() >= kKeptOwnersMax) continue;
    const std::string prefix = register_store_prefix(table, partition);
    auto goes = [&](const KvIterator& row) {
      auto owner = VersionId::from_bytes(row.key().substr(prefix.size(), VersionId::kSize));
      return table != TableId::kAttachments || !owner || !kept.contains(*owner);
    };
    CO_TRY_STATUS(co_await erase_rows(kv, prefix, goes, go_on));
  }
  auto is_its_garbage = [partition](const KvIterator& row) {
    rows::GarbageRow garbage;
    return garbage.ParseFromArray(row.value().data(), static_cast<int>(row.value().size())) &&
           garbage.partition() == partition;
  };
  co_return co_await erase_rows(kv, table_begin(TableId::kGarbage), is_its_garbage, go_on);
}

Result<bool> partition_is_empty(Kv& kv, PartitionId partition) {
  for (TableId table : kPurgedTables) {
    const std::string begin = register_store_prefix(table, partition);
    auto rows = kv.scan(begin, prefix_end(begin));
    if (rows->valid()) return false;
    TRY_STATUS(rows->status());
  }
  return true;
}

}  // namespace covey
