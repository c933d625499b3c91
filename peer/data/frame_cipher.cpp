#include "peer/data/frame_cipher.h"

#include <openssl/evp.h>
#include <sodium.h>

#include <algorithm>

#include "base/core/check.h"
#include "base/core/codec.h"
#include "peer/relay/tunnels.h"

namespace covey {

DataGrant DataGrant::random(bool aes) {
  DataGrant grant{new_ticket(), aes};
  for (FrameKey* key : {&grant.requests, &grant.replies}) randombytes_buf(key->data(), key->size());
  return grant;
}

std::string DataGrant::encode() const {
  std::string bytes = ticket;
  Writer(bytes).u8(aes ? 1 : 0);
  for (const FrameKey* key : {&requests, &replies}) bytes.append(key->begin(), key->end());
  return bytes;
}

std::optional<DataGrant> DataGrant::decode(std::string_view bytes) {
  Reader reader(bytes);
  DataGrant grant{std::string(reader.raw(kTicketBytes)), reader.u8() == 1};
  for (FrameKey* key : {&grant.requests, &grant.replies})
    std::ranges::copy(reader.raw(key->size()), key->begin());
  if (!reader.ok()) return std::nullopt;
  return grant;
}

FrameCipher::FrameCipher(bool aes, const FrameKey& key)
    : context_(EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free) {
  const EVP_CIPHER* cipher = aes ? EVP_aes_256_gcm() : EVP_chacha20_poly1305();
  CHECK(context_ &&
        EVP_CipherInit_ex(context_.get(), cipher, nullptr, key.data(), nullptr, 1) == 1);
}

void FrameCipher::seal(std::string_view sizes, std::string_view body, std::span<char> entry) {
  CHECK(run(true, sizes, body, entry));
}

bool FrameCipher::open(std::string_view sizes, std::string_view body, std::span<char> entry) {
  return run(false, sizes, body, entry);
}

bool FrameCipher::run(bool sealing, std::string_view sizes, std::string_view body,
                      std::span<char> entry) {
  CHECK(entry.size() >= kFrameTagBytes);
  EVP_CIPHER_CTX* context = context_.get();
  const auto bytes = [](const char* text) { return reinterpret_cast<const unsigned char*>(text); };
  auto* text = reinterpret_cast<unsigned char*>(entry.data());
  const int size = static_cast<int>(entry.size() - kFrameTagBytes);
  unsigned char* tag = text + size;
  std::string nonce(4, '\0');
  Writer(nonce).u64(frames_++);
  int done = 0;
  CHECK(EVP_CipherInit_ex(context, nullptr, nullptr, nullptr, bytes(nonce.data()), sealing) == 1);
  for (const std::string_view part : {sizes, body}) {
    const int length = static_cast<int>(part.size());
    CHECK(length == 0 ||
          EVP_CipherUpdate(context, nullptr, &done, bytes(part.data()), length) == 1);
  }
  CHECK(EVP_CipherUpdate(context, text, &done, text, size) == 1 && done == size);
  if (sealing)
    return EVP_CipherFinal_ex(context, tag, &done) == 1 &&
           EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_GET_TAG, kFrameTagBytes, tag) == 1;
  return EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_SET_TAG, kFrameTagBytes, tag) == 1 &&
         EVP_CipherFinal_ex(context, tag, &done) == 1;
}

}  // namespace covey
