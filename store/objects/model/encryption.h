// How an object is encrypted at rest, as clients see it: SSE-S3, SSE-KMS or SSE-C. The keys
// themselves are in store/crypt.
// Source: AWS, "Protecting data with server-side encryption", S3 user guide.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/core/result.h"

namespace covey {

namespace rows {
class EncryptionMessage;
}

struct Encryption {
  enum class Kind : uint8_t { kNone = 0, kServer = 1, kKms = 2, kClient = 3 };
  Kind kind = Kind::kNone;
  std::string key_name;      // kKms: as the client names it; empty: the cluster's own
  std::string context;       // kKms: base64, kept for the client alone
  bool bucket_key = false;   // kKms: kept for the client alone
  std::string client_check;  // kClient: by which its key is known again; the store makes it
};
// The MD5 of what only the holder of a key may read tells others too much: as on AWS, the ETag of
// SSE-KMS and SSE-C is another value.
bool hides_etag(const Encryption& encryption);
rows::EncryptionMessage to_message(const Encryption& encryption);
Encryption from_message(const rows::EncryptionMessage& message);

// What knows this client's key (32 bytes) again, and does not tell it.
std::string client_check(std::string_view client_key);
// Whether a request for what is encrypted like this has brought what it needs: the client's key, or
// none. Errors: kInvalid, as InvalidRequest.
Status check_client_key(const Encryption& encryption, std::string_view client_key);

// Of a bucket, for new objects. Kept as "AES256", "aws:kms" or "aws:kms KEY", with " bucket-key"
// behind it where that is on. Empty: what the cluster has.
std::string to_string(const Encryption& encryption);
// What cannot be read is SSE-S3.
Encryption parse_encryption(std::string_view kept);

}  // namespace covey
