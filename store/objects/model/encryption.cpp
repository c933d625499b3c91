#include "store/objects/model/encryption.h"

#include <sodium.h>

#include "proto/rows.pb.h"

namespace covey {

static constexpr size_t kSaltBytes = 16, kCheckBytes = 16;
static constexpr std::string_view kServer = "AES256", kKms = "aws:kms", kBucketKey = " bucket-key";

bool hides_etag(const Encryption& encryption) {
  return encryption.kind == Encryption::Kind::kKms || encryption.kind == Encryption::Kind::kClient;
}

rows::EncryptionMessage to_message(const Encryption& encryption) {
  rows::EncryptionMessage message;
  message.set_kind(static_cast<uint32_t>(encryption.kind));
  message.set_key_name(encryption.key_name);
  message.set_context(encryption.context);
  message.set_bucket_key(encryption.bucket_key);
  message.set_client_check(encryption.client_check);
  return message;
}

Encryption from_message(const rows::EncryptionMessage& message) {
  return {static_cast<Encryption::Kind>(message.kind()), message.key_name(), message.context(),
          message.bucket_key(), message.client_check()};
}

static std::string check_of(std::string_view client_key, std::string salt) {
  auto bytes = [](std::string_view text) {
    return reinterpret_cast<const unsigned char*>(text.data());
  };
  std::string check(kCheckBytes, '\0');
  crypto_generichash(reinterpret_cast<unsigned char*>(check.data()), check.size(), bytes(salt),
                     salt.size(), bytes(client_key), client_key.size());
  return std::move(salt) + check;
}

std::string client_check(std::string_view client_key) {
  std::string salt(kSaltBytes, '\0');
  randombytes_buf(salt.data(), salt.size());
  return check_of(client_key, std::move(salt));
}

Status check_client_key(const Encryption& encryption, std::string_view client_key) {
  static constexpr char kRefusal[] = "InvalidRequest";
  if (encryption.kind != Encryption::Kind::kClient) {
    if (client_key.empty()) return {};
    return fail(ErrorCode::kInvalid, "The encryption parameters are not applicable to this object.",
                kRefusal);
  }
  if (client_key.empty())
    return fail(ErrorCode::kInvalid,
                "The object was stored using a form of Server Side Encryption. The correct "
                "parameters must be provided to retrieve the object.",
                kRefusal);
  if (encryption.client_check !=
      check_of(client_key, encryption.client_check.substr(0, kSaltBytes)))
    return fail(ErrorCode::kDenied,
                "Requests specifying Server Side Encryption with Customer provided keys must "
                "provide the correct secret key.",
                "AccessDenied");
  return {};
}

std::string to_string(const Encryption& encryption) {
  if (encryption.kind == Encryption::Kind::kNone) return {};
  std::string kept(encryption.kind == Encryption::Kind::kKms ? kKms : kServer);
  if (!encryption.key_name.empty()) kept += " " + encryption.key_name;
  if (encryption.bucket_key) kept += kBucketKey;
  return kept;
}

Encryption parse_encryption(std::string_view kept) {
  Encryption encryption;
  if (kept.empty()) return encryption;
  encryption.kind = Encryption::Kind::kServer;
  encryption.bucket_key = kept.ends_with(kBucketKey);
  if (encryption.bucket_key) kept.remove_suffix(kBucketKey.size());
  if (!kept.starts_with(kKms)) return encryption;
  encryption.kind = Encryption::Kind::kKms;
  if (kept.size() > kKms.size()) encryption.key_name = kept.substr(kKms.size() + 1);
  return encryption;
}

}  // namespace covey
