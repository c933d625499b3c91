#include "console/seal.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <sodium.h>

#include "base/core/ids.h"
#include "s3gw/auth/sigv4.h"

namespace covey {
namespace {

constexpr size_t kAesBlockBytes = 16;
using CipherContext = std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)>;

}  // namespace

Json seal_answer(const Authenticated& signer, std::string_view plain) {
  auto key_for = [&signer](const std::string& use) {
    return sigv4::hmac(signer.signing_key, "covey seal " + use + " " + signer.seed_signature);
  };
  const std::string key = key_for("cipher");
  std::string sealed((plain.size() / kAesBlockBytes + 2) * kAesBlockBytes,
                     '\0');  // with IV and padding
  auto* iv = reinterpret_cast<uint8_t*>(sealed.data());
  randombytes_buf(iv, kAesBlockBytes);
  const CipherContext cipher(EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free);
  int written = 0, last = 0;
  CHECK(EVP_EncryptInit_ex(cipher.get(), EVP_aes_256_cbc(), nullptr,
                           reinterpret_cast<const uint8_t*>(key.data()), iv) == 1);
  CHECK(EVP_EncryptUpdate(cipher.get(), iv + kAesBlockBytes, &written,
                          reinterpret_cast<const uint8_t*>(plain.data()),
                          static_cast<int>(plain.size())) == 1);
  CHECK(EVP_EncryptFinal_ex(cipher.get(), iv + kAesBlockBytes + written, &last) == 1);
  const std::string text = hex_encode(sealed);
  return Json{{"sealed", text}, {"mac", sigv4::hmac_hex(key_for("mac"), text)}};
}

Result<Json> open_secrets(const Authenticated& signer, std::string_view sealed) {
  const auto damaged =
      fail(ErrorCode::kInvalid, "cannot decrypt the secrets in the request; try again");
  const std::optional<std::string> bytes = hex_decode(sealed);
  if (!bytes || bytes->size() <= kAesBlockBytes) return damaged;
  const std::string key = sigv4::hmac(
      signer.signing_key, "covey seal request " + hex_encode(bytes->substr(0, kAesBlockBytes)));
  const auto* iv = reinterpret_cast<const uint8_t*>(bytes->data());
  std::string plain(bytes->size(), '\0');
  auto* out = reinterpret_cast<uint8_t*>(plain.data());
  const CipherContext cipher(EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free);
  int written = 0, last = 0;
  CHECK(EVP_DecryptInit_ex(cipher.get(), EVP_aes_256_cbc(), nullptr,
                           reinterpret_cast<const uint8_t*>(key.data()), iv) == 1);
  const bool opened = EVP_DecryptUpdate(cipher.get(), out, &written, iv + kAesBlockBytes,
                                        static_cast<int>(bytes->size() - kAesBlockBytes)) == 1 &&
                      EVP_DecryptFinal_ex(cipher.get(), out + written, &last) == 1;
  ERR_clear_error();  // TLS on this thread would take it for its own
  plain.resize(opened ? static_cast<size_t>(written + last) : 0);
  const Json given = parse_json(plain);
  if (!given.is_object()) return damaged;
  // Only texts are passed on: copying and printing JSON recurse.
  Json secrets = Json::object();
  for (const auto& one : given.items())
    if (one.value().is_string()) secrets[one.key()] = one.value();
  return secrets;
}

}  // namespace covey
