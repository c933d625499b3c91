// ListObjectVersions: the heads of the keys, merged as in a listing of objects, and behind each its
// past versions.
#include <algorithm>

#include "base/async/together.h"
#include "base/core/limits.h"
#include "store/objects/buckets/bucket_rows.h"
#include "store/objects/listing/listing.h"
#include "store/objects/listing/shard_stream.h"
#include "store/objects/tables/tables.h"
#include "store/objects/versions/version_name.h"

namespace covey {

// The past versions of an index shard's keys, read behind their heads: what a later write moves
// aside is found there.
struct PastVersions {
  std::string of;           // the key of the shard's next head; empty: not decoded yet, or a prefix
  rows::HeadRow head;       // that one
  bool head_shown = false;  // on the page before
  uint64_t from = 0;        // past versions below this order come next
  std::vector<RangeItem> rows;
  size_t at = 0;
  std::string unread;  // what stands from this key on has not been read

  bool any() const { return from > 1 || (from == 1 && head.has_null()); }
  bool dry() const { return any() && at == rows.size() && unread < versions_end(of); }
  // The next one of the key; nullptr: there is none. REQUIRES: !dry().
  const RangeItem* next() const {
    const bool has = any() && at < rows.size() && rows[at].key < versions_end(of);
    return has ? &rows[at] : nullptr;
  }
};

// Those of all keys up to the next common prefix are read together.
static std::string end_of_run(const ShardStream& heads) {
  size_t last = heads.at;
  while (last + 1 < heads.items.size() && !heads.items[last + 1].is_prefix) ++last;
  return versions_end(heads.items[last].key);
}

// Versions of a key that come after the marker have a lower order. One that is gone leaves no trace
// if it was "null": then all are shown again, as they are behind an id that nobody knows.
static uint64_t order_behind(const std::string& marker, const rows::HeadRow& head) {
  auto version = parse_version(marker);
  if (!version) return UINT64_MAX;
  if (!version->null) return version->order;
  if (is_null(head)) return head.order();
  return head.has_null() ? head.null().order() : UINT64_MAX;
}

// Decodes the shard's next head.
static Status look_at_head(const ShardStream& heads, const ListVersionsRequest& request,
                           PastVersions& past) {
  if (heads.empty() || heads.items[heads.at].is_prefix) return {};
  const RangeItem& item = heads.items[heads.at];
  if (past.of == item.key) return {};
  if (!past.head.ParseFromString(item.row))
    return fail(ErrorCode::kCorrupt, "cannot decode object metadata");
  past.of = item.key;
  past.from = past.head.order();
  past.head_shown = false;
  if (!request.version_marker.empty() && heads.key() == request.key_marker) {
    const uint64_t behind = order_behind(request.version_marker, past.head);
    past.head_shown = past.head.order() >= behind;
    past.from = std::min(past.from, behind);
  }
  if (!past.any()) return {};
  const std::string begin = version_key(past.of, past.from - 1);
  while (past.at < past.rows.size() && past.rows[past.at].key < begin) ++past.at;
  past.unread = std::max(past.unread, begin);
  return {};
}

static Task<Status> refill_past(BucketRows& rows, OpenBucket& at,
                                const std::vector<ShardStream>& heads,
                                const ListVersionsRequest& request, std::vector<PastVersions>& past,
                                TimePoint deadline) {
  std::vector<size_t> dry;
  std::vector<std::string> ends;
  std::vector<Task<Result<RangePage>>> asked;
  for (size_t i = 0; i < heads.size(); ++i) {
    CO_TRY_STATUS(look_at_head(heads[i], request, past[i]));
    if (heads[i].empty() || heads[i].items[heads[i].at].is_prefix || !past[i].dry()) continue;
    RangeQuery query;
    query.table = TableId::kVersions;
    query.partition = heads[i].query.partition;
    query.begin = past[i].unread;
    query.end = end_of_run(heads[i]);
    query.limit = std::min(request.limit + 1, kListKeysMax);
    dry.push_back(i);
    ends.push_back(query.end);
    asked.push_back(rows.range(at, std::move(query), deadline));
  }
  CO_TRY(std::vector<RangePage> pages, co_await together(std::move(asked)));
  for (size_t i = 0; i < dry.size(); ++i) {
    PastVersions& one = past[dry[i]];
    one.unread = pages[i].truncated ? std::move(pages[i].next) : std::move(ends[i]);
    one.rows = std::move(pages[i].items);
    one.at = 0;
  }
  co_return Status();
}

ListedVersion listed_version(const BucketState& bucket, std::string key, const rows::HeadRow& row,
                             bool latest) {
  ListedVersion version;
  version.object = listed_object(std::move(key), row);
  version.version = VersionId::from_bytes(row.version()).value_or(VersionId{});
  version.version_id = version_id(bucket, row);
  if (version.version_id.empty()) version.version_id = "null";
  version.latest = latest;
  version.deletion = row.deletion(), version.kept = row.removed_ms() != 0;
  tell_keys(version, row);
  version.noncurrent = {row.noncurrent_ms()}, version.replaced = !row.replaced().empty();
  version.order = row.order(), version.id = VersionId::from_bytes(id_of(row)).value_or(VersionId{});
  version.imported = row.imported(), version.far = row.far();
  return version;
}

// Adds versions until the page is full.
class VersionPage {
 public:
  VersionPage(const OpenBucket& bucket, const ListVersionsRequest& request)
      : bucket_(bucket), request_(request) {}

  // False: the page is full, and there is more.
  bool add(const std::string& key, const rows::HeadRow& row, bool latest) {
    if (full()) return false;
    ListedVersion version = listed_version(*bucket_, key, row, latest);
    if (request_.with_rows) version.object.row = row.SerializeAsString();
    result.next_key = key, result.next_version = version.version_id;
    result.versions.push_back(std::move(version));
    return true;
  }
  bool add_prefix(const std::string& prefix) {
    if (full()) return false;
    result.common_prefixes.push_back(prefix);
    result.next_key = prefix, result.next_version.clear();
    return true;
  }
  ListVersionsResult result;

 private:
  bool full() {
    result.truncated = result.versions.size() + result.common_prefixes.size() == request_.limit;
    return result.truncated;
  }
  const OpenBucket& bucket_;
  const ListVersionsRequest& request_;
};

Task<Result<ListVersionsResult>> list_versions(BucketRows& rows, ListVersionsRequest request,
                                               TimePoint deadline) {
  OpenBucket at = request.bucket;
  if (request.limit == 0) co_return ListVersionsResult();
  VersionPage page(at, request);
  const bool within = !request.version_marker.empty();
  const std::string first =
      first_key(request.prefix, request.delimiter, request.key_marker, within);
  std::vector<ShardStream> heads =
      head_streams(*at, request.prefix, request.delimiter, first, request.limit);
  for (ShardStream& stream : heads) stream.query.with_hidden = true;
  std::vector<PastVersions> past(heads.size());
  std::string last_prefix;  // every shard may have it
  while (true) {
    CO_TRY_STATUS(co_await refill(rows, at, heads, deadline));
    CO_TRY_STATUS(co_await refill_past(rows, at, heads, request, past, deadline));
    size_t least = heads.size();
    for (size_t i = 0; i < heads.size(); ++i)
      if (!heads[i].empty() && (least == heads.size() || heads[i].key() < heads[least].key()))
        least = i;
    if (least == heads.size()) break;
    const std::string key(heads[least].key());
    if (heads[least].items[heads[least].at].is_prefix) {
      if (key != last_prefix && !page.add_prefix(key)) break;
      last_prefix = key;
      ++heads[least].at;
      continue;
    }
    PastVersions& older = past[least];
    bool more = older.head_shown || page.add(key, older.head, true);
    while (more) {
      if (older.dry()) {
        CO_TRY_STATUS(co_await refill_past(rows, at, heads, request, past, deadline));
        continue;
      }
      const RangeItem* item = older.next();
      if (!item) break;
      rows::HeadRow row;
      if (!row.ParseFromString(item->row))
        co_return fail(ErrorCode::kCorrupt, "cannot decode a noncurrent version");
      more = !counts(row, older.head) || page.add(key, row, false);
      if (more) ++older.at;
    }
    if (!more) break;
    ++heads[least].at;
  }
  if (!page.result.truncated) page.result.next_key.clear(), page.result.next_version.clear();
  co_return std::move(page.result);
}

}  // namespace covey
