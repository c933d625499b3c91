#include "store/sync/losses.h"

#include <algorithm>
#include <chrono>

#include "base/core/human.h"
#include "base/core/log.h"
#include "proto/rows.pb.h"
#include "store/meta/range_scan.h"
#include "store/meta/table_traits.h"
#include "store/objects/tables/keys.h"
#include "store/objects/tables/named_data.h"
#include "store/register/entry.h"

namespace covey {
namespace {

constexpr size_t kObjectsMax = 10000;
constexpr size_t kBlocksMax = 65536;
constexpr size_t kRowsAtOnce = 512;
constexpr size_t kLooksPerRound = 256;
constexpr Duration kRound = std::chrono::seconds(5);
constexpr Duration kLookWithin = std::chrono::seconds(10);
// A lost part of an upload has no object yet: it is looked for again.
constexpr Duration kSearchAgain = std::chrono::hours(1);

bool names_one(const NamedData& data, const std::set<VersionId>& versions) {
  auto extent_is = [&](const rows::Extent& extent) {
    auto version = VersionId::from_bytes(extent.version());
    return version && versions.contains(*version);
  };
  auto object_is = [&](const NamedData::Object& one) { return versions.contains(one.version); };
  return std::any_of(data.extents.begin(), data.extents.end(), extent_is) ||
         std::any_of(data.objects.begin(), data.objects.end(), object_is);
}

// Whether the row of a head, as it is stored, names one of the versions.
bool entry_names_one(TableId table, std::string_view value, const std::set<VersionId>& versions) {
  auto entry = view_entry(value);
  if (!entry || entry->tombstone) return false;
  NamedData data;
  add_named(table, entry->row, data);
  return names_one(data, versions);
}

// Of a past version's row, as it is stored: what clients know it by.
std::string version_in(std::string_view value) {
  auto entry = view_entry(value);
  rows::HeadRow row;
  const bool good =
      entry && row.ParseFromArray(entry->row.data(), static_cast<int>(entry->row.size()));
  return good ? shown_id(row) : std::string();
}

std::string describe(const ObjectName& object) {
  std::string text = "bucket " + object.bucket + ", key " + object.key;
  return object.version.empty() ? text : text + ", version " + object.version;
}

}  // namespace

void Losses::object_lost(ObjectName object) {
  if (objects_.size() >= kObjectsMax) return;
  auto [at, fresh] = objects_.try_emplace(std::move(object), runtime_.clock.wall_now());
  if (fresh)
    log_error("{}: some of the object's data is missing or corrupt on all nodes",
              describe(at->first));
}

void Losses::block_lost(const BlockKey& block, WallTime since) {
  if (unnamed_.size() < kBlocksMax && !searched_.contains(block)) unnamed_.emplace(block, since);
}

std::vector<Losses::Lost> Losses::list(size_t limit) const {
  std::vector<Lost> some;
  for (const auto& [object, since] : objects_) {
    if (some.size() == limit) break;
    some.push_back({object, since});
  }
  return some;
}

Job Losses::job() {
  Job job;
  job.name = "losses";
  job.pass = [this](Scope&) { return pass(); };
  job.pause = every(kRound);
  job.due = [this] { return !unnamed_.empty() || !objects_.empty(); };
  job.progress = [this] {
    JobProgress progress;
    if (!objects_.empty())
      progress.doing = human_count(objects_.size(), "object") + " with lost data";
    return progress;
  };
  job.warns = true;
  return job;
}

Task<Status> Losses::pass() {
  if (runtime_.clock.now() >= forget_searched_) {
    forget_searched_ = runtime_.clock.after(kSearchAgain);
    searched_.clear();
  }
  Status named;
  if (!unnamed_.empty()) named = co_await find_names();
  co_await look_again();
  co_return named;
}

// Versions of the heads whose manifests name one of `versions`.
Task<Result<std::set<VersionId>>> Losses::manifests_with(std::set<VersionId> versions) {
  std::set<VersionId> found;
  const char manifest = manifest_suffix(0)[0];
  for (RangeScan scan(kv_, table_begin(TableId::kAttachments)); !scan.done();) {
    CO_TRY(const RangeScan::Page page, co_await scan.next(kRowsAtOnce));
    for (const RangeScan::Row& row : page) {
      std::string_view key = row.key;
      auto owner = VersionId::from_bytes(
          key.substr(std::min(key.size(), kStorePrefixBytes), VersionId::kSize));
      std::string_view suffix =
          key.substr(std::min(key.size(), kStorePrefixBytes + VersionId::kSize));
      rows::ManifestChunk chunk;
      if (!owner || !suffix.starts_with(manifest) || !chunk.ParseFromString(row.value)) continue;
      NamedData data;
      for (const rows::ManifestPart& part : chunk.parts())
        data.extents.insert(data.extents.end(), part.extents().begin(), part.extents().end());
      if (names_one(data, versions)) found.insert(*owner);
    }
    co_await runtime_.loop.yield();
  }
  co_return found;
}

// Looks at every object that this node has a row of: copies name blocks that are at home elsewhere.
Task<Status> Losses::find_names() {
  std::map<BlockKey, WallTime> blocks = std::exchange(unnamed_, {});
  std::set<VersionId> versions;
  WallTime since = runtime_.clock.wall_now();
  for (const auto& [block, noticed] : blocks) {
    searched_.insert(block);
    versions.insert(block.id.version);
    since.ms = std::min(since.ms, noticed.ms);
  }
  CO_TRY(std::set<VersionId> heads, co_await manifests_with(versions));
  versions.merge(heads);
  std::set<std::pair<std::string, std::string>> found;  // bucket id, shard, key; version
  for (TableId table : kObjectTables) {
    for (RangeScan scan(kv_, table_begin(table)); !scan.done() && found.size() < kObjectsMax;) {
      CO_TRY(const RangeScan::Page page, co_await scan.next(kRowsAtOnce));
      for (const RangeScan::Row& row : page) {
        if (!entry_names_one(table, row.value, versions)) continue;
        std::string key(row.key.substr(kStorePrefixBytes)), version;
        if (table == TableId::kVersions) {
          version = version_in(row.value);
          key = head_key_of(key);
        }
        found.emplace(std::move(key), std::move(version));
      }
      co_await runtime_.loop.yield();
    }
  }
  if (found.empty()) co_return Status();
  std::map<BucketId, std::string> names;
  CO_TRY(std::vector<BucketRef> buckets,
         co_await store_.buckets().all(runtime_.clock.after(kLookWithin)));
  for (const BucketRef& bucket : buckets) names[bucket->id] = bucket->name;
  for (const auto& [row, version] : found) {
    auto bucket = names.find(BucketId::from_bytes(std::string_view(row).substr(0, BucketId::kSize))
                                 .value_or(BucketId{}));
    if (bucket == names.end()) continue;
    const ObjectName object{bucket->second, row.substr(kShardPrefixBytes), version};
    // The row here may be old. What is lost comes through object_lost().
    TimePoint until = runtime_.clock.after(kLookWithin);
    Status whole = co_await store_.data().check(object, until);
    auto listed = std::find_if(objects_.begin(), objects_.end(), [&object](const auto& one) {
      const ObjectName& name = one.first;
      return name.bucket == object.bucket && name.key == object.key &&
             (object.version.empty() || name.version == object.version);
    });
    if (whole.is(ErrorCode::kCorrupt) && listed != objects_.end())
      listed->second.ms = std::min(listed->second.ms, since.ms);
  }
  co_return Status();
}

Task<void> Losses::look_again() {
  for (size_t looks = std::min(objects_.size(), kLooksPerRound); looks > 0; --looks) {
    auto next = objects_.upper_bound(looked_at_);
    if (next == objects_.end()) next = objects_.begin();
    if (next == objects_.end()) co_return;
    const ObjectName object = looked_at_ = next->first;
    TimePoint until = runtime_.clock.after(kLookWithin);
    Status whole = co_await store_.data().check(object, until);
    const bool gone = whole.is(ErrorCode::kNoSuchKey) || whole.is(ErrorCode::kNoSuchVersion) ||
                      whole.is(ErrorCode::kNoSuchBucket);
    if (!whole && !gone) continue;
    objects_.erase(object);
    log_info("{}: no longer affected by data loss", describe(object));
  }
}

}  // namespace covey
