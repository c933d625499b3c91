#include "store/objects/bodies/object_data.h"

#include <chrono>

#include "store/objects/bodies/compressed_block.h"
#include "store/objects/bodies/manifest.h"
#include "store/objects/buckets/bucket_rows.h"
#include "store/objects/buckets/directory.h"
#include "store/objects/buckets/step.h"
#include "store/objects/encryption/object_encryption.h"
#include "store/objects/heads/heads.h"
#include "store/objects/model/stored_size.h"

namespace covey {

// Whether the object still stands, when a piece of its body is missing.
static constexpr Duration kLookAgainWithin = std::chrono::seconds(4);
static constexpr Duration kInlineMemoryWait = std::chrono::seconds(20);

// Of an inline body, if it is encrypted.
static uint64_t tag_bytes_of(const rows::HeadRow& head) {
  return head.saved_bytes() > 0 ? compressed_tag_bytes(head.size())
                                : sealed_bytes(head.size()) - head.size();
}

ObjectData::Source ObjectData::source_of(const HeadAt& head) {
  return {head.at, head.key, head.asked_version, head.row.version(), head.epoch};
}

Task<Error> ObjectData::why_missing(Source source, Error error, TimePoint deadline) {
  if (error.code != ErrorCode::kNotFound) co_return error;
  // Only a quorum may say that data is lost.
  OpenBucket bucket(source.bucket.state());
  auto now =
      co_await heads_.find(std::move(bucket), source.key, source.asked_version, false, deadline);
  // Replicas that gave a partition away lack its data as well.
  const bool same_place = rows_.layout_epoch() == source.epoch;
  if (now && now->row.version() == source.version && same_place) {
    const std::string version = source.bucket->has_versions() ? *source.asked_version : "";
    if (on_lost) on_lost({source.bucket->name, source.key, version});
    co_return Error{
        ErrorCode::kCorrupt, "some of the object's data is missing or corrupt on all nodes", {}};
  }
  if (now || now.is(ErrorCode::kNoSuchKey) || now.is(ErrorCode::kNoSuchVersion) ||
      now.is(ErrorCode::kNoSuchBucket))
    co_return Error{ErrorCode::kUnavailable, "the object was replaced while it was being read", {}};
  co_return std::move(now).error();
}

// A body whose missing pieces are judged.
class ObjectData::SourceReader : public BodyReader {
 public:
  SourceReader(ObjectData& data, Source source, std::unique_ptr<BodyReader> reader)
      : data_(data), source_(std::move(source)), reader_(std::move(reader)) {}

  Task<Result<Blob>> next() override {
    Result<Blob> piece = co_await reader_->next();
    if (piece) co_return piece;
    TimePoint deadline = data_.runtime_.clock.after(kLookAgainWithin);
    Error why = co_await data_.why_missing(source_, std::move(piece).error(), deadline);
    co_return std::unexpected<Error>(std::move(why));
  }

 private:
  ObjectData& data_;
  Source source_;
  std::unique_ptr<BodyReader> reader_;
};

Task<Status> ObjectData::load_inline_body(HeadAt& head, TimePoint deadline) {
  const uint64_t size =
      stored_size(head.row) + (head.row.has_cipher() ? tag_bytes_of(head.row) : 0);
  if (!head.inline_body) {  // the replica that answered has the head but not yet the body
    auto version = VersionId::from_bytes(head.row.version()).value_or(VersionId{});
    auto read = co_await rows_.of(head.at).read_attachment(
        head.partition, version, std::string(kInlineSuffix), step(runtime_.clock, deadline));
    // As with any block, a quorum may lack a moved body that another replica has.
    if (read.is(ErrorCode::kNotFound) && stored_size(head.row) > kRowBodyBytesMax) {
      const auto stored = static_cast<uint32_t>(size - head.row.inline_tail().size());
      const Result<Blob> block = co_await blocks_.get(head.partition, {version, 0}, 0, stored,
                                                      step(runtime_.clock, deadline));
      read = block ? Result<std::string>(std::string(block->view()))
                   : std::unexpected<Error>(block.error());
    }
    if (!read) {
      Error why = co_await why_missing(source_of(head), std::move(read).error(),
                                       step(runtime_.clock, deadline));
      co_return std::unexpected<Error>(std::move(why));
    }
    head.inline_body = std::move(*read);
  }
  if (head.inline_body->size() < size) head.inline_body->append(head.row.inline_tail());
  if (head.inline_body->size() != size)
    co_return fail(ErrorCode::kCorrupt, "inline object data has the wrong size");
  co_return Status();
}

Task<Result<std::unique_ptr<BodyReader>>> ObjectData::open(HeadAt head, uint64_t first,
                                                           uint64_t length) {
  co_return co_await take_body(head, first, length);
}

Task<Result<std::unique_ptr<BodyReader>>> ObjectData::take_body(HeadAt& head, uint64_t first,
                                                                uint64_t length) {
  if (head.row.far()) co_return co_await open_far(std::move(head), first, length);
  if (head.row.inline_body()) {
    std::optional<MemoryLease> lease;
    if (head.row.size() > kInlineBytesMax) {
      lease = memory_.reads.try_acquire(head.row.size());
      if (!lease) {
        head.inline_body.reset();  // a request that waits holds no memory
        CO_TRY(lease, co_await memory_.reads.acquire(head.row.size(),
                                                     runtime_.clock.after(kInlineMemoryWait)));
      }
    }
    CO_TRY_STATUS(co_await load_inline_body(head, runtime_.clock.after(kLookAgainWithin)));
    std::optional<BodyCipher> cipher;
    if (head.row.has_cipher()) {
      CO_TRY(BodyKey key,
             co_await encryption_.keys->open(head.row.cipher(), head.row.version(), head.client_key,
                                             runtime_.clock.after(kLookAgainWithin)));
      cipher.emplace(key.cipher, key.key);
    }
    CO_TRY(Blob body,
           decode_inline(Blob::own(std::move(*head.inline_body)), cipher ? &*cipher : nullptr,
                         head.row.size(), inline_compressed_bytes(head.row)));
    if (lease) body = leased(std::move(body), std::move(*lease));
    co_return memory_body_reader(body.slice(first, length));
  }
  Source source = source_of(head);
  BodyAt at{head.partition, std::move(head.row), first, length, std::move(head.client_key)};
  auto reader = open_body_reader(runtime_, scope_, memory_.reads, rows_.of(head.at), blocks_,
                                 encryption_.keys, std::move(at));
  co_return std::make_unique<SourceReader>(*this, std::move(source), std::move(reader));
}

Task<Result<rows::ManifestChunk>> ObjectData::chunk_with(HeadAt& head, uint32_t part,
                                                         ObjectInfo& info, TimePoint deadline) {
  if (head.row.far()) {  // the old store may not tell the parts. Then there is one
    CO_TRY(rows::ManifestChunk all, co_await far_manifest(head));
    info.parts = static_cast<uint32_t>(all.parts_size());
    co_return all;
  }
  auto read = co_await read_chunk(rows_.of(head.at), head.partition, head.row,
                                  chunk_of_part(head.row, part), step(runtime_.clock, deadline));
  if (read) co_return read;
  Error why = co_await why_missing(source_of(head), std::move(read).error(),
                                   step(runtime_.clock, deadline));
  co_return std::unexpected<Error>(std::move(why));
}

Task<Result<std::vector<rows::ManifestPart>>> ObjectData::parts(HeadAt& head, TimePoint deadline) {
  if (head.row.far()) {
    CO_TRY(rows::ManifestChunk all, co_await far_manifest(head));
    co_return std::vector<rows::ManifestPart>(all.parts().begin(), all.parts().end());
  }
  auto parts = co_await read_parts(rows_.of(head.at), head.partition, head.row,
                                   step(runtime_.clock, deadline));
  if (parts) co_return parts;
  Error why = co_await why_missing(source_of(head), std::move(parts).error(),
                                   step(runtime_.clock, deadline));
  co_return std::unexpected<Error>(std::move(why));
}

Task<Status> ObjectData::check_blocks(HeadAt& head, const std::vector<rows::ManifestPart>& parts,
                                      TimePoint ask_until, TimePoint deadline) {
  std::map<PartitionId, std::vector<BlockId>> blocks;  // by their home
  for (const rows::ManifestPart& part : parts) {
    for (const rows::Extent& extent : part.extents()) {
      auto version = VersionId::from_bytes(extent.version());
      if (!extent.inline_body().empty() || !version || extent.size() == 0) continue;
      uint64_t size = std::max<uint64_t>(1, extent.block_bytes());
      for (uint64_t i = extent.offset() / size; i * size < extent.offset() + extent.size(); ++i)
        blocks[extent.home()].push_back({*version, static_cast<uint32_t>(i)});
    }
  }
  for (auto& [home, ids] : blocks) {
    bool lost = co_await blocks_.lost(home, std::move(ids), step(runtime_.clock, ask_until));
    if (!lost) continue;
    Error missing{ErrorCode::kNotFound, "a block is missing or corrupt on all replicas", {}};
    Error why =
        co_await why_missing(source_of(head), std::move(missing), step(runtime_.clock, deadline));
    co_return std::unexpected<Error>(std::move(why));
  }
  co_return Status();
}

Task<Status> ObjectData::check(ObjectName object, TimePoint deadline) {
  CO_TRY(BucketRef found, co_await directory_.find(std::move(object.bucket), Freshness::kCached,
                                                   step(runtime_.clock, deadline)));
  OpenBucket at(std::move(found));
  std::optional<std::string> version;
  if (!object.version.empty()) version = std::move(object.version);
  CO_TRY(HeadAt head, co_await heads_.find(std::move(at), std::move(object.key), std::move(version),
                                           true, deadline));
  if (head.row.far()) co_return Status();
  if (head.row.inline_body()) co_return co_await load_inline_body(head, deadline);
  CO_TRY(std::vector<rows::ManifestPart> all, co_await parts(head, deadline));
  co_return co_await check_blocks(head, all, deadline, deadline);
}

}  // namespace covey
