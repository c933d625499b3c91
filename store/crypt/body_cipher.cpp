#include "store/crypt/body_cipher.h"

#include <openssl/evp.h>
#include <sodium.h>

#include <algorithm>

#include "base/core/check.h"
#include "store/crypt/aes_instructions.h"
#include "store/crypt/ipsec_gcm.h"
#include "store/crypt/unsigned_bytes.h"

namespace covey {
namespace {

class OpenSslChunks : public ChunkCipher {
 public:
  // Callers fetch `cipher` once: OpenSSL 3 would look it up for every body.
  OpenSslChunks(const EVP_CIPHER* cipher, const DataKey& key, bool sealing)
      : context_(EVP_CIPHER_CTX_new()) {
    CHECK(context_ && cipher);
    CHECK(EVP_CipherInit_ex(context_, cipher, nullptr, key.data(), nullptr, sealing ? 1 : 0) == 1);
  }
  ~OpenSslChunks() override { EVP_CIPHER_CTX_free(context_); }
  OpenSslChunks(const OpenSslChunks&) = delete;
  OpenSslChunks& operator=(const OpenSslChunks&) = delete;

  void seal(std::string_view plain, uint64_t chunk, unsigned char* to) override {
    update(plain, chunk, to);
    int none = 0;
    CHECK(EVP_CipherFinal_ex(context_, to + plain.size(), &none) == 1);
    CHECK(EVP_CIPHER_CTX_ctrl(context_, EVP_CTRL_AEAD_GET_TAG, kCipherTagBytes,
                              to + plain.size()) == 1);
  }
  bool open(std::string_view sealed, uint64_t chunk, unsigned char* to) override {
    std::string_view text = sealed.substr(0, sealed.size() - kCipherTagBytes);
    update(text, chunk, to);
    std::array<unsigned char, kCipherTagBytes> tag{};
    std::copy_n(unsigned_bytes(text) + text.size(), tag.size(), tag.begin());
    CHECK(EVP_CIPHER_CTX_ctrl(context_, EVP_CTRL_AEAD_SET_TAG, kCipherTagBytes, tag.data()) == 1);
    int none = 0;
    return EVP_CipherFinal_ex(context_, to + text.size(), &none) == 1;
  }

 private:
  void update(std::string_view from, uint64_t chunk, unsigned char* to) {
    auto nonce = nonce_of(chunk);
    CHECK(EVP_CipherInit_ex(context_, nullptr, nullptr, nullptr, nonce.data(), -1) == 1);
    int written = 0;
    CHECK(EVP_CipherUpdate(context_, to, &written, unsigned_bytes(from),
                           static_cast<int>(from.size())) == 1);
    CHECK(written == static_cast<int>(from.size()));
  }

  EVP_CIPHER_CTX* context_;
};

// XChaCha20 is ChaCha20 under a subkey, which HChaCha20 derives from the first 16 bytes of the
// nonce. Those are zero in every chunk. OpenSSL does the rest, because libsodium has no NEON code.
std::unique_ptr<ChunkCipher> openssl_xchacha(const DataKey& key, bool sealing) {
  static EVP_CIPHER* const cipher = EVP_CIPHER_fetch(nullptr, "ChaCha20-Poly1305", nullptr);
  const std::array<unsigned char, crypto_core_hchacha20_INPUTBYTES> nonce_prefix{};
  DataKey subkey;
  crypto_core_hchacha20(subkey.data(), nonce_prefix.data(), key.data(), nullptr);
  auto chunks = std::make_unique<OpenSslChunks>(cipher, subkey, sealing);
  sodium_memzero(subkey.data(), subkey.size());
  return chunks;
}

std::unique_ptr<ChunkCipher> chunks_of(CipherKind kind, const DataKey& key, bool sealing) {
  if (kind != CipherKind::kAes256Gcm) return openssl_xchacha(key, sealing);
  const std::span<const IpsecGcm> faster = ipsec_gcm_variants();
  return faster.empty() ? openssl_gcm(key, sealing) : faster.front().with_key(key);
}

// Never empty, so that a body without bytes has an owner as well.
std::shared_ptr<unsigned char[]> buffer(size_t size) {
  return std::make_shared_for_overwrite<unsigned char[]>(std::max<size_t>(size, 1));
}

Blob blob_of(std::shared_ptr<unsigned char[]> buffer, size_t size) {
  std::string_view view(reinterpret_cast<const char*>(buffer.get()), size);
  return Blob(std::move(buffer), view);
}

}  // namespace

std::unique_ptr<ChunkCipher> openssl_gcm(const DataKey& key, bool sealing) {
  static EVP_CIPHER* const cipher = EVP_CIPHER_fetch(nullptr, "AES-256-GCM", nullptr);
  return std::make_unique<OpenSslChunks>(cipher, key, sealing);
}

std::optional<CipherKind> cipher_kind(uint32_t number) {
  for (CipherKind kind : {CipherKind::kAes256Gcm, CipherKind::kXChaCha20Poly1305})
    if (number == static_cast<uint32_t>(kind)) return kind;
  return std::nullopt;
}

std::string_view cipher_name(CipherKind kind) {
  return kind == CipherKind::kAes256Gcm ? "aes-256-gcm" : "xchacha20-poly1305";
}

std::optional<CipherKind> cipher_named(std::string_view name) {
  for (CipherKind kind : {CipherKind::kAes256Gcm, CipherKind::kXChaCha20Poly1305})
    if (name == cipher_name(kind)) return kind;
  return std::nullopt;
}

CipherKind fastest_cipher() {
  return has_aes_instructions() ? CipherKind::kAes256Gcm : CipherKind::kXChaCha20Poly1305;
}

std::string keyed_hash(std::string_view text, const DataKey& key) {
  std::string hash(16, '\0');
  crypto_generichash(reinterpret_cast<unsigned char*>(hash.data()), hash.size(),
                     unsigned_bytes(text), text.size(), key.data(), key.size());
  return hash;
}

Blob BodyCipher::seal(std::string_view plain, uint64_t first) const {
  const size_t size = sealed_bytes(plain.size());
  auto sealed = buffer(size);
  auto chunks = chunks_of(kind_, key_, true);
  for (unsigned char* to = sealed.get(); !plain.empty(); ++first) {
    std::string_view chunk = plain.substr(0, kCipherChunkBytes);
    chunks->seal(chunk, first, to);
    to += chunk.size() + kCipherTagBytes;
    plain.remove_prefix(chunk.size());
  }
  return blob_of(std::move(sealed), size);
}

Result<Blob> BodyCipher::open(std::string_view sealed, uint64_t first) const {
  constexpr size_t kStep = kCipherChunkBytes + kCipherTagBytes;
  const size_t tags = (sealed.size() + kStep - 1) / kStep * kCipherTagBytes;
  if (tags > sealed.size() ||
      (!sealed.empty() && sealed.size() % kStep <= kCipherTagBytes && sealed.size() % kStep != 0))
    return fail(ErrorCode::kCorrupt, "an encrypted chunk is truncated");
  const size_t size = sealed.size() - tags;
  auto plain = buffer(size);
  auto chunks = chunks_of(kind_, key_, false);
  for (unsigned char* to = plain.get(); !sealed.empty(); ++first) {
    std::string_view chunk = sealed.substr(0, kStep);
    if (!chunks->open(chunk, first, to))
      return fail(ErrorCode::kCorrupt, "cannot decrypt a chunk: authentication failed");
    to += chunk.size() - kCipherTagBytes;
    sealed.remove_prefix(chunk.size());
  }
  return blob_of(std::move(plain), size);
}

SealedRange sealed_range(uint64_t offset, uint64_t size, uint64_t block) {
  CHECK(size > 0 && offset + size <= block);
  SealedRange range;
  range.first = offset / kCipherChunkBytes;
  range.skip = offset % kCipherChunkBytes;
  range.offset = range.first * (kCipherChunkBytes + kCipherTagBytes);
  const uint64_t chunks = (offset + size - 1) / kCipherChunkBytes + 1;
  const uint64_t end = std::min(chunks * kCipherChunkBytes, block);
  range.size = end + chunks * kCipherTagBytes - range.offset;
  return range;
}

}  // namespace covey
