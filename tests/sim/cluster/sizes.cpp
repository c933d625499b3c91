#include "tests/sim/cluster/sizes.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "proto/rows.pb.h"
#include "store/merged/row.h"
#include "store/objects/tables/keys.h"
#include "store/register/entry.h"

namespace covey::sim {
namespace {

using Usages = std::map<BucketId, Usage>;

std::string describe(const Usages& usages) {
  std::string text;
  for (const auto& [bucket, usage] : usages)
    text +=
        fmt::format(" {}: {} objects, {} bytes ({} saved), {} uploads;", bucket.hex().substr(0, 8),
                    usage.objects, usage.bytes, usage.saved_bytes, usage.uploads);
  return text.empty() ? " nothing" : text;
}

std::string difference(const Usages& counted, const Usages& found) {
  if (counted == found) return {};
  return fmt::format("counted{} and there are{}", describe(counted), describe(found));
}

// Parsed in full, unlike by the tables.
Usage usage_of(TableId table, std::string_view row) {
  const int size = static_cast<int>(row.size());
  rows::HeadRow head;
  if (is_heads(table) && head.ParseFromArray(row.data(), size)) {
    if (head.deletion() || head.restored()) return {};
    return {.objects = table == TableId::kVersions ? 0 : 1,
            .bytes = static_cast<int64_t>(head.size()),
            .saved_bytes = static_cast<int64_t>(head.saved_bytes())};
  }
  rows::UploadRow upload;
  if (!is_heads(table) && upload.ParseFromArray(row.data(), size) &&
      upload.state() <= rows::UploadRow::COMPLETING)
    return {.uploads = 1};
  return {};
}

}  // namespace

std::string miscounted(SimNode& node, PartitionId partition) {
  auto counted = node.now()->storage().rows().registers().acceptor().usage().of(partition);
  if (!counted) return to_string(counted.error());
  Usages found;
  for (TableId table : {TableId::kHeads, TableId::kVersions, TableId::kUploads,
                        TableId::kAvailableHeads, TableId::kAvailableUploads}) {
    const std::string begin = register_store_prefix(table, partition);
    auto rows = node.now()->kv().scan(begin, prefix_end(begin));
    for (; rows->valid(); rows->next()) {
      auto entry = view_entry(rows->value());
      auto bucket = BucketId::from_bytes(rows->key().substr(begin.size(), BucketId::kSize));
      if (!entry || !bucket) return "a row cannot be read";
      if (entry->tombstone) continue;
      std::string row(entry->row);
      if (is_available(table)) {
        auto merged = decode_merged(entry->row);
        if (!merged || !merged->current()) continue;
        row = *merged->current();
      }
      Usage usage = usage_of(table, row);
      if (usage != Usage()) found[*bucket] += usage;
    }
  }
  return difference(*counted, found);
}

Task<std::string> missized(std::shared_ptr<Incarnation> at, std::set<BucketId> without,
                           TimePoint deadline) {
  auto buckets = co_await at->objects().buckets().all(deadline);
  if (!buckets) co_return to_string(buckets.error());
  Usages found;
  for (const BucketRef& bucket : *buckets) {
    if (without.contains(bucket->id)) continue;
    Usage usage;
    ListRequest objects;
    objects.bucket = bucket;
    for (bool more = true; more;) {
      auto page = co_await at->objects().list(objects, deadline);
      if (!page) co_return to_string(page.error());
      for (const ListedObject& one : page->objects)
        usage += {.objects = 1, .bytes = static_cast<int64_t>(one.size)};
      more = page->truncated;
      objects.after = page->next;
    }
    ListUploadsRequest uploads;
    uploads.bucket = bucket;
    auto open = co_await at->objects().uploads().list(std::move(uploads), deadline);
    if (!open) co_return to_string(open.error());
    usage.uploads = static_cast<int64_t>(open->uploads.size());
    if (usage != Usage()) found[bucket->id] = usage;
  }
  BucketUsage::Sizes sizes = co_await at->storage().rows().usage().ask({}, std::nullopt, deadline);
  if (!sizes.silent.empty())
    co_return fmt::format("{} partitions told nothing", sizes.silent.size());
  for (const BucketId& id : without) sizes.buckets.erase(id);
  // A listing does not show compression. miscounted() compares that with the rows.
  for (auto& [id, usage] : sizes.buckets) usage.saved_bytes = 0;
  // The uploads of a deleted bucket stay until they expire.
  std::erase_if(sizes.buckets, [&](const auto& one) {
    const auto is_it = [&one](const BucketRef& bucket) { return bucket->id == one.first; };
    return one.second == Usage{.uploads = one.second.uploads} &&
           std::none_of(buckets->begin(), buckets->end(), is_it);
  });
  co_return difference(sizes.buckets, found);
}

}  // namespace covey::sim
