// Which encryption a new object gets, and who seals the keys of its bodies.
#include "store/objects/encryption/object_encryption.h"

#include <algorithm>

#include "proto/protocol.h"
#include "store/objects/buckets/step.h"
#include "store/objects/model/encryption.h"

namespace covey {

Result<Encryption> ObjectEncryption::choose(const BucketState& bucket, Encryption asked,
                                            std::string_view client_key) const {
  if (!keys || topology_.layout()->level < kEncryptionLevel) {
    if (asked.kind == Encryption::Kind::kNone) return Encryption();
    return fail(ErrorCode::kNotImplemented,
                "Some nodes are running a release that does not support encryption.");
  }
  Encryption chosen = std::move(asked);
  if (chosen.kind == Encryption::Kind::kNone) chosen = bucket.encryption;
  if (chosen.kind == Encryption::Kind::kNone && always) chosen.kind = Encryption::Kind::kServer;
  if (chosen.kind == Encryption::Kind::kClient) chosen.client_check = client_check(client_key);
  return chosen;
}

Task<Result<Encryption>> ObjectEncryption::of_new(const OpenBucket& at, Encryption asked,
                                                  std::string client_key, TimePoint deadline) {
  CO_TRY(Encryption chosen, choose(*at, std::move(asked), client_key));
  auto by = sealed_by(chosen, std::move(client_key));
  if (by && by->client_key.empty()) {
    CO_TRY_STATUS(co_await keys->ready(std::move(by->name), step(clock_, deadline)));
  }
  co_return chosen;
}

std::string_view key_of(const Encryption& encryption) {
  if (encryption.kind == Encryption::Kind::kServer) return kServerKey;
  if (encryption.kind != Encryption::Kind::kKms) return {};
  std::string_view name = key_name_of(encryption.key_name);
  return name.empty() ? kDefaultKmsKey : name;
}

std::optional<SealedBy> sealed_by(const Encryption& encryption, std::string client_key) {
  if (encryption.kind == Encryption::Kind::kNone) return std::nullopt;
  if (encryption.kind != Encryption::Kind::kClient) client_key.clear();
  return SealedBy{std::string(key_of(encryption)), std::move(client_key), hides_etag(encryption)};
}

Task<Status> ObjectEncryption::reseal(std::vector<rows::ManifestPart>& parts,
                                      std::string client_key, SealedBy by, TimePoint deadline) {
  for (rows::ManifestPart& part : parts) {
    for (rows::Extent& extent : *part.mutable_extents()) {
      CO_TRY(*extent.mutable_cipher(),
             co_await keys->reseal(extent.cipher(), extent.version(), client_key, by,
                                   step(clock_, deadline)));
    }
  }
  co_return Status();
}

bool ObjectEncryption::under_newest(const rows::HeadRow& row) const {
  return keys->table().is_newest(row.cipher().key()) &&
         std::all_of(row.extents().begin(), row.extents().end(), [&](const rows::Extent& extent) {
           return keys->table().is_newest(extent.cipher().key());
         });
}

Task<Status> ObjectEncryption::seal_by_newest(rows::HeadRow& row, TimePoint deadline) {
  if (!keys || topology_.layout()->level < kRewrapLevel) co_return Status();
  if (under_newest(row)) co_return Status();
  const std::string no_client;
  const std::optional<SealedBy> by = sealed_by(from_message(row.encryption()), no_client);
  if (!by || by->name.empty()) co_return Status();
  if (row.has_cipher()) {
    CO_TRY(*row.mutable_cipher(), co_await keys->reseal(row.cipher(), row.version(), no_client, *by,
                                                        step(clock_, deadline)));
  }
  for (rows::Extent& extent : *row.mutable_extents()) {
    CO_TRY(*extent.mutable_cipher(), co_await keys->reseal(extent.cipher(), extent.version(),
                                                           no_client, *by, step(clock_, deadline)));
  }
  co_return Status();
}

}  // namespace covey
