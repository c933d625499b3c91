// The format: a salt of 32 bytes, one byte for the algorithms, a nonce of 8 bytes, and fragments.
// Each fragment has up to 16 KiB and a tag. Its nonce ends with its number, counted from 1.
#include "features/import/source/minio_cipher.h"

#include <argon2.h>
#include <openssl/evp.h>

#include <array>
#include <memory>

#include "store/crypt/unsigned_bytes.h"

namespace covey {
namespace {

constexpr size_t kMinioSaltBytes = 32, kMinioNonceBytes = 8, kMinioTagBytes = 16;
static_assert(kMinioHeadBytes == kMinioSaltBytes + 1 + kMinioNonceBytes);
constexpr size_t kMinioFragmentBytes = (16 << 10) + kMinioTagBytes;
constexpr uint32_t kArgonPasses = 1, kArgonKiB = 64 << 10, kArgonLanes = 4;
constexpr int kPbkdfRounds = 8192;
// MinIO takes ChaCha20 on processors without AES, and PBKDF2 in its builds for FIPS.
enum MinioAlgorithms : char { kArgonAes = 0, kArgonChaCha = 1, kPbkdfAes = 2 };

using MinioKey = std::array<unsigned char, 32>;

std::optional<MinioKey> derive_minio_key(char algorithms, std::string_view secret,
                                         std::string_view salt) {
  MinioKey key{};
  bool derived = false;
  if (algorithms == kArgonAes || algorithms == kArgonChaCha)
    derived = argon2id_hash_raw(kArgonPasses, kArgonKiB, kArgonLanes, secret.data(), secret.size(),
                                salt.data(), salt.size(), key.data(), key.size()) == ARGON2_OK;
  if (algorithms == kPbkdfAes)
    derived = PKCS5_PBKDF2_HMAC(secret.data(), static_cast<int>(secret.size()),
                                unsigned_bytes(salt), static_cast<int>(salt.size()), kPbkdfRounds,
                                EVP_sha256(), static_cast<int>(key.size()), key.data()) == 1;
  return derived ? std::optional(key) : std::nullopt;
}

class MinioFragments {
 public:
  MinioFragments(const EVP_CIPHER* cipher, const MinioKey& key, std::string_view nonce)
      : cipher_(cipher), key_(key), nonce_(nonce) {}

  // Every fragment is bound to the tag of an empty fragment with the number 0.
  bool begin() {
    std::array<unsigned char, kMinioTagBytes> none{};
    int bytes = 0;
    return start_fragment(true) && EVP_CipherFinal_ex(context_.get(), none.data(), &bytes) == 1 &&
           EVP_CIPHER_CTX_ctrl(context_.get(), EVP_CTRL_AEAD_GET_TAG, kMinioTagBytes,
                               &associated_[1]) == 1;
  }

  // Appends the next fragment's text to `plain`. False: it is not authentic.
  bool decrypt(std::string_view fragment, bool last, std::string& plain) {
    if (fragment.size() < kMinioTagBytes) return false;
    const std::string_view text = fragment.substr(0, fragment.size() - kMinioTagBytes);
    std::string tag(fragment.substr(text.size()));
    associated_[0] = last ? 0x80 : 0;
    plain.resize(plain.size() + text.size());
    auto* to = reinterpret_cast<unsigned char*>(plain.data()) + plain.size() - text.size();
    EVP_CIPHER_CTX* context = context_.get();
    int bytes = 0;
    return start_fragment(false) &&
           EVP_CipherUpdate(context, nullptr, &bytes, associated_.data(),
                            static_cast<int>(associated_.size())) == 1 &&
           EVP_CipherUpdate(context, to, &bytes, unsigned_bytes(text),
                            static_cast<int>(text.size())) == 1 &&
           EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_SET_TAG, kMinioTagBytes, tag.data()) == 1 &&
           EVP_CipherFinal_ex(context, to + text.size(), &bytes) == 1;
  }

  // Appends the next fragment to `message`.
  bool encrypt(std::string_view text, bool last, std::string& message) {
    associated_[0] = last ? 0x80 : 0;
    const size_t at = message.size();
    message.resize(at + text.size() + kMinioTagBytes);
    auto* to = reinterpret_cast<unsigned char*>(message.data()) + at;
    EVP_CIPHER_CTX* context = context_.get();
    int bytes = 0;
    return start_fragment(true) &&
           EVP_CipherUpdate(context, nullptr, &bytes, associated_.data(),
                            static_cast<int>(associated_.size())) == 1 &&
           EVP_CipherUpdate(context, to, &bytes, unsigned_bytes(text),
                            static_cast<int>(text.size())) == 1 &&
           EVP_CipherFinal_ex(context, to + text.size(), &bytes) == 1 &&
           EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_GET_TAG, kMinioTagBytes, to + text.size()) ==
               1;
  }

 private:
  bool start_fragment(bool encrypts) {
    std::string nonce(nonce_);
    for (int shift = 0; shift < 32; shift += 8) nonce += static_cast<char>(number_ >> shift);
    ++number_;
    return context_ && EVP_CipherInit_ex(context_.get(), cipher_, nullptr, key_.data(),
                                         unsigned_bytes(nonce), encrypts ? 1 : 0) == 1;
  }

  const EVP_CIPHER* cipher_;
  const MinioKey key_;
  const std::string_view nonce_;
  const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> context_{
      EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free};
  std::array<unsigned char, 1 + kMinioTagBytes> associated_{};
  uint32_t number_ = 0;
};

}  // namespace

// PBKDF2 would cost less, but MinIO's SDK for Python does not read it.
std::optional<std::string> encrypt_minio_message(std::string_view secret, std::string_view plain,
                                                 std::string head) {
  head[kMinioSaltBytes] = kArgonAes;
  const std::string_view parts = head;
  const auto key = derive_minio_key(kArgonAes, secret, parts.substr(0, kMinioSaltBytes));
  if (!key) return std::nullopt;
  MinioFragments fragments(EVP_aes_256_gcm(), *key, parts.substr(kMinioSaltBytes + 1));
  if (!fragments.begin()) return std::nullopt;
  std::string message = head;
  do {
    const std::string_view text = plain.substr(0, kMinioFragmentBytes - kMinioTagBytes);
    plain.remove_prefix(text.size());
    if (!fragments.encrypt(text, plain.empty(), message)) return std::nullopt;
  } while (!plain.empty());
  return message;
}

std::optional<std::string> decrypt_minio_message(std::string_view secret,
                                                 std::string_view message) {
  if (message.size() <= kMinioHeadBytes) return std::nullopt;
  const char algorithms = message[kMinioSaltBytes];
  const auto key = derive_minio_key(algorithms, secret, message.substr(0, kMinioSaltBytes));
  if (!key) return std::nullopt;
  MinioFragments fragments(algorithms == kArgonChaCha ? EVP_chacha20_poly1305() : EVP_aes_256_gcm(),
                           *key, message.substr(kMinioSaltBytes + 1, kMinioNonceBytes));
  if (!fragments.begin()) return std::nullopt;
  std::string plain;
  for (size_t at = kMinioHeadBytes; at < message.size(); at += kMinioFragmentBytes) {
    const bool last = at + kMinioFragmentBytes >= message.size();
    if (!fragments.decrypt(message.substr(at, kMinioFragmentBytes), last, plain))
      return std::nullopt;
  }
  return plain;
}

}  // namespace covey
