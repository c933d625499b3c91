// Listing: one ordered stream per index shard, merged (shard_stream.h).
#include <algorithm>

#include "base/async/together.h"
#include "base/core/limits.h"
#include "store/objects/buckets/bucket_rows.h"
#include "store/objects/listing/listing.h"
#include "store/objects/listing/shard_stream.h"
#include "store/objects/tables/wire.h"

namespace covey {
namespace {

// Of a ChecksumValue; its value is not shown.
bool read_listed_checksum(std::string_view row, ListedObject& out) {
  enum : uint64_t { kAlgorithm = 1 << 3 | 2, kComposite = 3 << 3 };
  Reader r(row);
  while (r.ok() && !r.done()) {
    uint64_t tag = r.varint();
    if (tag == kAlgorithm) {
      out.checksum_algorithm = r.bytes();
    } else if (tag == kComposite) {
      out.checksum_full_object = r.varint() == 0;
    } else if (!skip_field(r, tag)) {
      return false;
    }
  }
  return r.ok();
}

// Of an EncryptionMessage.
bool read_key_name(std::string_view row, ListedObject& out) {
  constexpr uint64_t kKeyName = 2 << 3 | 2;
  Reader r(row);
  while (r.ok() && !r.done()) {
    uint64_t tag = r.varint();
    if (tag == kKeyName) {
      out.key_name = r.bytes();
    } else if (!skip_field(r, tag)) {
      return false;
    }
  }
  return r.ok();
}

// The fields of a HeadRow that a listing shows, read off the wire format (field number << 3 | wire
// type): decoding whole rows is most of a listing's work.
bool read_listed(std::string_view row, bool with_owner, ListedObject& out) {
  enum : uint64_t {
    kSize = 2 << 3,
    kEtag = 3 << 3 | 2,
    kModified = 4 << 3,
    kOwner = 5 << 3 | 2,
    kClass = 6 << 3 | 2,
    kChecksum = 10 << 3 | 2,
    kEncryption = 27 << 3 | 2
  };
  Reader r(row);
  while (r.ok() && !r.done()) {
    uint64_t tag = r.varint();
    switch (tag) {
      case kSize: out.size = r.varint(); continue;
      case kEtag: out.etag = r.bytes(); continue;
      case kModified: out.modified = {static_cast<int64_t>(r.varint())}; continue;
      case kOwner:
        if (const std::string_view owner = r.bytes(); with_owner) out.owner = owner;
        continue;
      case kClass: out.storage_class = r.bytes(); continue;
      case kChecksum:
        if (!read_listed_checksum(r.bytes(), out)) return false;
        continue;
      case kEncryption:
        if (!read_key_name(r.bytes(), out)) return false;
        continue;
      default:
        if (!skip_field(r, tag)) return false;
    }
  }
  return r.ok();
}

}  // namespace

std::string first_key(std::string_view prefix, std::string_view delimiter,
                      const std::string& marker, bool within) {
  if (marker.empty() || marker < prefix) return std::string(prefix);
  if (!delimiter.empty() && marker.starts_with(prefix)) {
    size_t cut = marker.find(delimiter, prefix.size());
    if (cut != std::string::npos && cut + delimiter.size() == marker.size())
      return prefix_end(marker);
  }
  return within ? marker : marker + '\0';
}

// One round trip. A page may end among dead rows, so a stream may still be dry afterwards.
static Task<Status> refill_once(BucketRows& rows, OpenBucket& at, std::vector<ShardStream>& streams,
                                TimePoint deadline) {
  std::vector<ShardStream*> low;  // those that would be dry soon come along
  std::vector<Task<Result<RangePage>>> asked;
  for (ShardStream& stream : streams) {
    if (!stream.more || stream.at < stream.items.size() / 2) continue;
    if (!stream.empty() && stream.at == 0) continue;
    low.push_back(&stream);
    asked.push_back(rows.range(at, stream.query, deadline));
  }
  CO_TRY(std::vector<RangePage> pages, co_await together(std::move(asked)));
  for (size_t i = 0; i < low.size(); ++i) {
    ShardStream& stream = *low[i];
    // A listing that uses up a full page needs many items: common prefixes stand in every shard.
    if (pages[i].items.size() == stream.query.limit)
      stream.query.limit = std::min(2 * stream.query.limit, kListKeysMax + 1);
    if (stream.empty()) {  // mostly: nothing is moved one by one
      stream.items = std::move(pages[i].items);
    } else {
      stream.items.erase(stream.items.begin(),
                         stream.items.begin() + static_cast<ptrdiff_t>(stream.at));
      std::move(pages[i].items.begin(), pages[i].items.end(), std::back_inserter(stream.items));
    }
    stream.at = 0;
    stream.more = pages[i].truncated;
    stream.query.begin = std::move(pages[i].next);
  }
  co_return Status();
}

Task<Status> refill(BucketRows& rows, OpenBucket& at, std::vector<ShardStream>& streams,
                    TimePoint deadline) {
  auto dry = [](const ShardStream& stream) { return stream.dry(); };
  while (std::any_of(streams.begin(), streams.end(), dry)) {
    CO_TRY_STATUS(co_await refill_once(rows, at, streams, deadline));
  }
  co_return Status();
}

// Whether a dry stream may still bring a key below `least`. The others need not be walked further.
static bool may_precede(const std::vector<ShardStream>& streams, std::string_view least) {
  return std::any_of(streams.begin(), streams.end(), [least](const ShardStream& stream) {
    return stream.dry() && std::string_view(stream.query.begin).substr(kShardPrefixBytes) <= least;
  });
}

std::vector<ShardStream> head_streams(const BucketState& bucket, const std::string& prefix,
                                      const std::string& delimiter, const std::string& first,
                                      size_t limit) {
  std::string end = prefix_end(prefix);
  std::vector<ShardStream> streams(bucket.space.shards);
  for (uint32_t shard = 0; shard < streams.size(); ++shard) {
    std::string of_shard = shard_prefix(bucket.id, shard);
    RangeQuery& query = streams[shard].query;
    query.table = bucket.space.heads();
    query.partition = shard_partition(bucket.id, shard, bucket.space.partitions);
    query.begin = of_shard + first;
    query.end = end.empty() ? prefix_end(of_shard) : of_shard + end;
    query.limit = first_share(limit, streams.size());
    query.delimiter = delimiter;
    query.delimiter_from = kShardPrefixBytes + prefix.size();
  }
  return streams;
}

Task<Result<ListResult>> list_objects(BucketRows& rows, ListRequest request, TimePoint deadline) {
  ListResult result;
  OpenBucket at = request.bucket;
  if (request.limit == 0) co_return result;
  result.objects.reserve(std::min(request.limit, kListKeysMax));
  std::string first = first_key(request.prefix, request.delimiter, request.after, false);
  std::vector<ShardStream> streams =
      head_streams(*at, request.prefix, request.delimiter, first, request.limit);
  // The next key of each stream that has one, and the stream's number; the least comes last.
  std::vector<std::pair<std::string_view, size_t>> heads;
  bool dry = true;
  const auto look_at = [&](size_t i) {
    dry = dry || streams[i].dry();
    if (streams[i].empty()) return;
    const std::pair head(streams[i].key(), i);
    heads.insert(std::ranges::lower_bound(heads, head, std::greater()), head);
  };
  std::string* last = nullptr;  // in the result
  while (true) {
    std::optional<std::string_view> key;
    size_t least = 0;
    if (!heads.empty()) std::tie(key, least) = heads.back(), heads.pop_back();
    ShardStream& stream = streams[least];
    // Every shard may have the same prefix.
    if (key && last && stream.items[stream.at].is_prefix && *key == *last) {
      ++stream.at, look_at(least);
      continue;
    }
    if (key && result.objects.size() + result.common_prefixes.size() == request.limit) {
      result.truncated = true, result.next = *last;
      break;
    }
    if (dry && (!key || may_precede(streams, *key))) {
      CO_TRY_STATUS(co_await refill_once(rows, at, streams, deadline));
      dry = false;
      heads.clear();
      for (size_t i = 0; i < streams.size(); ++i) look_at(i);
      continue;
    }
    if (!key) break;
    if (RangeItem& item = stream.items[stream.at]; item.is_prefix) {
      last = &result.common_prefixes.emplace_back(*key);
    } else {
      ListedObject& object = result.objects.emplace_back();
      last = &object.key.assign(std::move(item.key)).erase(0, kShardPrefixBytes);
      if (!read_listed(item.row, request.with_owners, object))
        co_return fail(ErrorCode::kCorrupt, "cannot decode object metadata");
      if (request.with_rows) object.row = std::move(item.row);
    }
    ++stream.at, look_at(least);
  }
  co_return result;
}

}  // namespace covey
