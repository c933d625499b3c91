// Versions of the keys of available buckets: what is current, and what lost to concurrent writes.
#include <algorithm>
#include <set>

#include "base/async/together.h"
#include "base/core/limits.h"
#include "store/merged/service.h"
#include "store/objects/buckets/step.h"
#include "store/objects/listing/listing.h"
#include "store/objects/listing/shard_stream.h"
#include "store/objects/tables/tables.h"

namespace covey {
namespace {

constexpr size_t kRowsPerPage = 256;

// What a listing shows of a key, newest first: each version once, and a deletion only while it
// hides other versions.
std::vector<const Sibling*> shown(const MergedRow& row) {
  std::vector<const Sibling*> found;
  std::set<VersionId> seen;
  for (const Sibling& one : row.siblings) {
    bool current = &one == row.winner();
    if ((one.tombstone && !current) || !seen.insert(one.version).second) continue;
    found.push_back(&one);
  }
  if (found.size() == 1 && found[0]->tombstone) found.clear();
  return found;
}

Result<ListedVersion> listed(std::string key, const Sibling& one, bool latest) {
  ListedVersion version;
  version.object.key = std::move(key);
  version.version = one.version;
  version.version_id = one.version.hex();
  version.latest = latest;
  version.deletion = one.tombstone;
  version.object.modified = {one.stamp.wall_ms};
  if (one.tombstone) return version;
  rows::HeadRow head;
  if (!head.ParseFromString(one.row))
    return fail(ErrorCode::kCorrupt, "cannot decode object metadata");
  version.object = listed_object(std::move(version.object.key), head);
  tell_keys(version, head);
  return version;
}

// One index shard of the bucket, row by row.
struct Shard {
  RegisterKey begin;
  std::string end;
  std::vector<std::pair<std::string, MergedRow>> rows;
  size_t at = 0;
  bool more = true;
  bool empty() const { return at == rows.size(); }
  std::string_view key() const {
    return std::string_view(rows[at].first).substr(kShardPrefixBytes);
  }
};

// Asks all that have run dry at once, until none is.
Task<Status> refill_rows(MergedRows& rows, std::vector<Shard>& shards, TimePoint deadline) {
  while (true) {
    std::vector<Shard*> dry;
    std::vector<Task<Result<MergedRows::Rows>>> asked;
    for (Shard& shard : shards) {
      if (!shard.empty() || !shard.more) continue;
      dry.push_back(&shard);
      asked.push_back(rows.rows(shard.begin, shard.end, kRowsPerPage, deadline));
    }
    if (dry.empty()) co_return Status();
    CO_TRY(std::vector<MergedRows::Rows> pages, co_await together(std::move(asked)));
    for (size_t i = 0; i < dry.size(); ++i) {
      dry[i]->rows = std::move(pages[i].rows);
      dry[i]->at = 0;
      dry[i]->more = pages[i].truncated;
      dry[i]->begin.key = std::move(pages[i].next);
    }
  }
}

// The other keys under a common prefix are not read.
void skip_keys_under(std::vector<Shard>& shards, const BucketId& bucket,
                     const std::string& prefix) {
  for (uint32_t number = 0; number < shards.size(); ++number) {
    Shard& shard = shards[number];
    const std::string behind = prefix_end(shard_prefix(bucket, number) + prefix);
    while (!shard.empty() && shard.rows[shard.at].first < behind) ++shard.at;
    shard.begin.key = std::max(shard.begin.key, behind);
    shard.more = shard.more && shard.begin.key < shard.end;
  }
}

}  // namespace

Task<Result<ListVersionsResult>> list_merged_versions(MergedRows& rows, const Clock& clock,
                                                      ListVersionsRequest request,
                                                      TimePoint deadline) {
  ListVersionsResult result;
  OpenBucket at = request.bucket;
  if (request.limit == 0) co_return result;
  std::vector<Shard> shards(at->space.shards);
  std::string end = prefix_end(request.prefix);
  const std::string first = first_key(request.prefix, request.delimiter, request.key_marker,
                                      !request.version_marker.empty());
  for (uint32_t shard = 0; shard < shards.size(); ++shard) {
    std::string prefix = shard_prefix(at->id, shard);
    PartitionId partition = shard_partition(at->id, shard, at->space.partitions);
    shards[shard].begin = {at->space.heads(), partition, prefix + first};
    shards[shard].end = end.empty() ? prefix_end(prefix) : prefix + end;
  }
  while (true) {
    Shard* least = nullptr;
    CO_TRY_STATUS(co_await refill_rows(rows, shards, step(clock, deadline)));
    for (Shard& shard : shards)
      if (!shard.empty() && (!least || shard.key() < least->key())) least = &shard;
    if (!least) co_return result;
    const std::string key(least->key());
    const MergedRow row = std::move(least->rows[least->at++].second);
    std::vector<const Sibling*> versions = shown(row);
    if (versions.empty()) continue;
    size_t cut = request.delimiter.empty() ? std::string::npos
                                           : key.find(request.delimiter, request.prefix.size());
    if (cut != std::string::npos) {
      if (result.versions.size() + result.common_prefixes.size() == request.limit) {
        result.truncated = true;
        co_return result;
      }
      const std::string folded = key.substr(0, cut + request.delimiter.size());
      skip_keys_under(shards, at->id, folded);
      result.common_prefixes.push_back(folded);
      result.next_key = folded, result.next_version.clear();
      continue;
    }
    size_t from = 0;
    if (key == request.key_marker) {  // all of them, if the marker's version is gone
      for (size_t i = 0; i < versions.size(); ++i)
        if (versions[i]->version.hex() == request.version_marker) from = i + 1;
    }
    for (size_t i = from; i < versions.size(); ++i) {
      if (result.versions.size() + result.common_prefixes.size() == request.limit) {
        result.truncated = true;
        co_return result;
      }
      CO_TRY(ListedVersion one, listed(key, *versions[i], i == 0));
      if (request.with_rows && !one.deletion) one.object.row = versions[i]->row;
      result.next_key = key, result.next_version = one.version.hex();
      result.versions.push_back(std::move(one));
    }
  }
}

}  // namespace covey
