// ListMultipartUploads: as a listing of objects, but a key may have many uploads, and they are
// shown by start time, which their rows are not ordered by.
#include <algorithm>

#include "store/objects/buckets/bucket_rows.h"
#include "store/objects/listing/listing.h"
#include "store/objects/listing/shard_stream.h"
#include "store/objects/uploads/upload_rows.h"

namespace covey {
namespace {

constexpr size_t kUploadsOfKeyMax = 20000;

// What the rows of one key's uploads begin with.
std::string_view key_part(std::string_view row_key) {
  return row_key.substr(0, row_key.size() - UploadId::kSize);
}

// Those behind the marker's: all of them, if it has ended meanwhile.
void skip_shown(std::vector<UploadInfo>& uploads, const std::string& marker) {
  auto shown = std::find_if(uploads.begin(), uploads.end(),
                            [&](const UploadInfo& one) { return one.id.hex() == marker; });
  if (shown != uploads.end()) uploads.erase(uploads.begin(), shown + 1);
}

// The other uploads under a common prefix are not read.
void skip_uploads_under(std::vector<ShardStream>& streams, const BucketId& bucket,
                        const std::string& prefix) {
  for (uint32_t shard = 0; shard < streams.size(); ++shard) {
    ShardStream& stream = streams[shard];
    const std::string behind = prefix_end(upload_prefix(shard_prefix(bucket, shard), prefix));
    while (!stream.empty() && stream.items[stream.at].key < behind) ++stream.at;
    stream.query.begin = std::max(stream.query.begin, behind);
    stream.more = stream.more && stream.query.begin < stream.query.end;
  }
}

}  // namespace

static Task<Result<std::vector<UploadInfo>>> next_uploads(BucketRows& rows, OpenBucket& at,
                                                          std::vector<ShardStream>& streams,
                                                          TimePoint deadline) {
  std::vector<UploadInfo> uploads;
  std::string of;  // the key they belong to
  while (true) {
    CO_TRY_STATUS(co_await refill(rows, at, streams, deadline));
    ShardStream* least = nullptr;
    for (ShardStream& stream : streams)
      if (!stream.empty() && (!least || stream.key() < least->key())) least = &stream;
    if (!least || (!uploads.empty() && key_part(least->key()) != of)) break;
    rows::UploadRow row;
    if (!row.ParseFromString(least->items[least->at].row))
      co_return fail(ErrorCode::kCorrupt, "cannot decode multipart upload metadata");
    if (in_progress(row)) {
      of = key_part(least->key());
      uploads.push_back(upload_info(row));
      if (uploads.size() > kUploadsOfKeyMax)
        co_return fail(ErrorCode::kNotImplemented,
                       "More than 20000 multipart uploads are in progress for a single key. Abort "
                       "some of them.");
    }
    ++least->at;
  }
  std::sort(uploads.begin(), uploads.end(), [](const UploadInfo& a, const UploadInfo& b) {
    return std::tie(a.started, a.id) < std::tie(b.started, b.id);
  });
  co_return uploads;
}

Task<Result<ListUploadsResult>> list_uploads(BucketRows& rows, ListUploadsRequest request,
                                             TimePoint deadline) {
  ListUploadsResult result;
  OpenBucket at = request.bucket;
  if (request.limit == 0) co_return result;
  const std::string first = first_key(request.prefix, request.delimiter, request.key_marker,
                                      !request.upload_marker.empty());
  std::vector<ShardStream> streams(at->space.shards);
  for (uint32_t shard = 0; shard < streams.size(); ++shard) {
    std::string prefix = shard_prefix(at->id, shard);
    RangeQuery& query = streams[shard].query;
    query.table = at->space.uploads();
    query.partition = shard_partition(at->id, shard, at->space.partitions);
    query.begin = upload_prefix(prefix, first);
    query.end = prefix_end(upload_prefix(prefix, request.prefix));
    query.limit = first_share(request.limit, streams.size());
  }
  while (true) {
    CO_TRY(std::vector<UploadInfo> uploads, co_await next_uploads(rows, at, streams, deadline));
    if (uploads.empty()) co_return result;
    const std::string key = uploads[0].key;
    if (key == request.key_marker) skip_shown(uploads, request.upload_marker);
    size_t cut = request.delimiter.empty() ? std::string::npos
                                           : key.find(request.delimiter, request.prefix.size());
    if (cut != std::string::npos) uploads.resize(1);  // one common prefix stands for all
    for (UploadInfo& upload : uploads) {
      if (result.uploads.size() + result.common_prefixes.size() == request.limit) {
        result.truncated = true;
        co_return result;
      }
      result.next_key = key, result.next_upload = upload.id.hex();
      if (cut == std::string::npos) {
        result.uploads.push_back(std::move(upload));
        continue;
      }
      const std::string folded = key.substr(0, cut + request.delimiter.size());
      skip_uploads_under(streams, at->id, folded);
      result.common_prefixes.push_back(folded);
      result.next_key = folded, result.next_upload.clear();
    }
  }
}

}  // namespace covey
