#include "store/objects/object_rewrapper.h"

#include <algorithm>

#include "store/objects/bodies/manifest.h"
#include "store/objects/bodies/object_data.h"
#include "store/objects/buckets/bucket_rows.h"
#include "store/objects/encryption/object_encryption.h"
#include "store/objects/heads/heads.h"
#include "store/objects/tables/tables.h"

namespace covey {
namespace {

// Chunks of a manifest are immutable. Those that are written anew get numbers of their own, drawn
// at random, since two nodes may rewrap an object at the same time.
constexpr uint64_t kFirstChunks = 1ull << 31;

}  // namespace

void tell_keys(ListedVersion& version, const rows::HeadRow& row) {
  if (!row.has_encryption()) return;
  const Encryption how = from_message(row.encryption());
  version.sealed_by = key_of(how);
  if (row.has_cipher()) version.sealed_by_version = row.cipher().key();
  if (row.extents().empty()) return;
  const std::string& first = row.extents(0).cipher().key();
  const bool all = std::all_of(row.extents().begin(), row.extents().end(),
                               [&](const auto& extent) { return extent.cipher().key() == first; });
  if (all) version.sealed_by_version = first;
}

struct ObjectRewrapper::Rewrapped {
  rows::HeadRow row;
  std::vector<Attachment> chunks;  // of its manifest
};

// nullopt: all is under the newest version.
Task<Result<std::optional<ObjectRewrapper::Rewrapped>>> ObjectRewrapper::rewrapped(
    HeadAt& head, SealedBy by, TimePoint deadline) {
  std::optional<Rewrapped> made;
  if (head.row.chunk_offset().empty()) {
    if (encryption_.under_newest(head.row)) co_return made;
    made.emplace().row = head.row;
    CO_TRY_STATUS(co_await encryption_.seal_by_newest(made->row, deadline));
    co_return made;
  }
  CO_TRY(std::vector<rows::ManifestPart> parts, co_await data_.parts(head, deadline));
  bool newest = true;
  for (const rows::ManifestPart& part : parts)
    for (const rows::Extent& extent : part.extents())
      newest = newest && encryption_.keys->table().is_newest(extent.cipher().key());
  if (newest) co_return made;
  CO_TRY_STATUS(co_await encryption_.reseal(parts, head.client_key, std::move(by), deadline));
  made.emplace().row = head.row;
  made->row.clear_chunk_offset();
  made->row.clear_chunk_part();
  made->row.set_first_chunk(static_cast<uint32_t>(1 + runtime_.rng.below(kFirstChunks)));
  made->chunks = place_parts(parts, head.row.parts() > 0, made->row);
  co_return made;
}

Task<Result<bool>> ObjectRewrapper::rewrap(OpenBucket bucket, std::string key, std::string version,
                                           TimePoint deadline) {
  CO_TRY(OpenBucket at, co_await rows_.writable(std::move(bucket), deadline));
  if (at->space.available)
    co_return fail(ErrorCode::kNotImplemented,
                   "cannot rewrap objects in a bucket with 'available' consistency, because this "
                   "could hide writes from another site");
  std::optional<std::string> asked;
  if (at->has_versions()) asked = std::move(version);
  CO_TRY(HeadAt head, co_await heads_.find(at, key, std::move(asked), false, deadline));
  const std::string no_client;
  std::optional<SealedBy> by = sealed_by(from_message(head.row.encryption()), no_client);
  if (!by || by->name.empty()) co_return false;
  const uint32_t epoch = rows_.layout_epoch();
  CO_TRY(std::optional<Rewrapped> made, co_await rewrapped(head, std::move(*by), deadline));
  if (!made) co_return false;
  if (!made->chunks.empty()) {
    CO_TRY_STATUS(co_await rows_.put_chunks(at, head.partition, made->chunks, deadline));
  }
  rows::HeadMutation want;
  want.set_kind(rows::HeadMutation::REWRAP);
  want.mutable_conditions()->set_if_version(head.row.version());
  if (at->has_versions()) *want.mutable_target() = to_message(name_of(head.row));
  rows::HeadRow& body = *want.mutable_rewrapped();
  if (made->row.has_cipher()) *body.mutable_cipher() = made->row.cipher();
  *body.mutable_extents() = made->row.extents();
  *body.mutable_chunk_offset() = made->row.chunk_offset();
  *body.mutable_chunk_part() = made->row.chunk_part();
  body.set_first_chunk(made->row.first_chunk());
  std::string no_version;
  std::vector<Attachment> none;
  CO_TRY(rows::HeadRow written,
         co_await heads_.change(at, std::move(key), std::move(want), std::move(no_version),
                                std::move(none), deadline));
  if (rows_.layout_epoch() != epoch && !made->chunks.empty()) {
    CO_TRY_STATUS(co_await rows_.put_chunks(at, head.partition, std::move(made->chunks), deadline));
  }
  co_return true;
}

}  // namespace covey
