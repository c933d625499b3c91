// The bodies of `mc admin` requests: their encryption and JSON. minio_fuzz.cpp covers policies.
// sources: features/import/source/minio_cipher.cpp s3gw/auth/sigv4.cpp
// packages: libcrypto
#include "features/import/source/minio_cipher.h"
#include "features/import/source/minio_json.h"
#include "s3gw/auth/sigv4.h"
#include "tests/fuzz/input.h"

// Real key derivation would allow only a few inputs per second. These stubs leave the key zero.
extern "C" int argon2id_hash_raw(...) { return 0; }
extern "C" int PKCS5_PBKDF2_HMAC(...) { return 1; }

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace covey;
  const std::string_view input = text_of(data, size);
  (void)decrypt_minio_message("secret", input);

  // Padding moves short inputs to either side of the end of the first fragment.
  constexpr size_t kFragmentBytes = 16 << 10, kTagBytes = 16;
  const std::string plain = std::string(kFragmentBytes - 64, ' ').append(input);
  std::string sealed =
      encrypt_minio_message("secret", plain, std::string(kMinioHeadBytes, 'h')).value();
  CHECK(decrypt_minio_message("secret", sealed) == plain);
  sealed.resize(std::min(sealed.size() - 1, kMinioHeadBytes + kFragmentBytes + kTagBytes));
  CHECK(!decrypt_minio_message("secret", sealed));

  const nlohmann::json body = parse_foreign(input);
  CHECK(parse_foreign(body.dump()) == body);
  (void)sigv4::parse_iso8601(json_text(body, "expiration"));
  for (const std::string& member : foreign_texts(foreign_field(body, "members")))
    for (const unsigned char c : foreign_name(member)) CHECK(c >= ' ');
  return 0;
}
