#include "node/console/seal.h"

#include <openssl/evp.h>
#include <sodium.h>

#include "base/core/ids.h"
#include "s3gw/auth/sigv4.h"

namespace covey {

Json seal_answer(const Authenticated& signer, std::string_view plain) {
  constexpr size_t kBlockBytes = 16;
  auto key_for = [&signer](const std::string& use) {
    return sigv4::hmac(signer.signing_key, "covey seal " + use + " " + signer.seed_signature);
  };
  const std::string key = key_for("cipher");
  std::string sealed((plain.size() / kBlockBytes + 2) * kBlockBytes, '\0');  // with IV and padding
  auto* iv = reinterpret_cast<uint8_t*>(sealed.data());
  randombytes_buf(iv, kBlockBytes);
  const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> cipher(EVP_CIPHER_CTX_new(),
                                                                               EVP_CIPHER_CTX_free);
  int written = 0, last = 0;
  CHECK(EVP_EncryptInit_ex(cipher.get(), EVP_aes_256_cbc(), nullptr,
                           reinterpret_cast<const uint8_t*>(key.data()), iv) == 1);
  CHECK(EVP_EncryptUpdate(cipher.get(), iv + kBlockBytes, &written,
                          reinterpret_cast<const uint8_t*>(plain.data()),
                          static_cast<int>(plain.size())) == 1);
  CHECK(EVP_EncryptFinal_ex(cipher.get(), iv + kBlockBytes + written, &last) == 1);
  const std::string text = hex_encode(sealed);
  return Json{{"sealed", text}, {"mac", sigv4::hmac_hex(key_for("mac"), text)}};
}

}  // namespace covey
