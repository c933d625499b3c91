#include "store/objects/model/digest.h"

#include <isa-l/crc.h>
#include <openssl/evp.h>
#include <xxhash.h>

#include "base/core/check.h"
#include "base/core/crc32c.h"
#include "base/core/crc64nvme.h"

namespace covey {

struct Digest::State {
  virtual ~State() = default;
  virtual void update(std::string_view bytes) = 0;
  virtual std::string finish() = 0;
};

namespace {

std::string big_endian(uint64_t value, int bytes) {
  std::string raw;
  for (int shift = 8 * bytes - 8; shift >= 0; shift -= 8)
    raw.push_back(static_cast<char>(value >> shift));
  return raw;
}

// Fetched once: an implicit fetch at every init costs more than hashing a small body.
const EVP_MD* openssl_algorithm(DigestKind kind) {
  static EVP_MD* md5 = EVP_MD_fetch(nullptr, "MD5", nullptr);
  static EVP_MD* sha1 = EVP_MD_fetch(nullptr, "SHA1", nullptr);
  static EVP_MD* sha256 = EVP_MD_fetch(nullptr, "SHA256", nullptr);
  static EVP_MD* sha512 = EVP_MD_fetch(nullptr, "SHA512", nullptr);
  switch (kind) {
    case DigestKind::kMd5: return md5;
    case DigestKind::kSha1: return sha1;
    case DigestKind::kSha256: return sha256;
    default: return sha512;
  }
}

class OpensslState : public Digest::State {
 public:
  explicit OpensslState(DigestKind kind) : algorithm_(openssl_algorithm(kind)) { start(); }
  OpensslState(const OpensslState&) = delete;
  OpensslState& operator=(const OpensslState&) = delete;
  ~OpensslState() override { EVP_MD_CTX_free(context_); }
  void update(std::string_view bytes) override {
    CHECK(EVP_DigestUpdate(context_, bytes.data(), bytes.size()) == 1);
  }
  std::string finish() override {
    unsigned char raw[EVP_MAX_MD_SIZE];
    unsigned int size = 0;
    CHECK(EVP_DigestFinal_ex(context_, raw, &size) == 1);
    start();
    return std::string(reinterpret_cast<char*>(raw), size);
  }

 private:
  void start() { CHECK(EVP_DigestInit_ex(context_, algorithm_, nullptr) == 1); }
  const EVP_MD* algorithm_;
  EVP_MD_CTX* context_ = EVP_MD_CTX_new();
};

class CrcState : public Digest::State {
 public:
  explicit CrcState(DigestKind kind) : kind_(kind) {}
  void update(std::string_view bytes) override {
    if (kind_ == DigestKind::kCrc64Nvme) {
      crc_ = crc64nvme(bytes, crc_);
    } else if (kind_ == DigestKind::kCrc32c) {
      crc_ = crc32c(bytes, static_cast<uint32_t>(crc_));
    } else {
      auto* data = reinterpret_cast<unsigned char*>(const_cast<char*>(bytes.data()));
      crc_ = crc32_gzip_refl(static_cast<uint32_t>(crc_), data, bytes.size());
    }
  }
  std::string finish() override {
    std::string raw = big_endian(crc_, kind_ == DigestKind::kCrc64Nvme ? 8 : 4);
    crc_ = 0;
    return raw;
  }

 private:
  DigestKind kind_;
  uint64_t crc_ = 0;
};

class Xxh64State : public Digest::State {
 public:
  Xxh64State() { XXH64_reset(state_, 0); }
  Xxh64State(const Xxh64State&) = delete;
  Xxh64State& operator=(const Xxh64State&) = delete;
  ~Xxh64State() override { XXH64_freeState(state_); }
  void update(std::string_view bytes) override { XXH64_update(state_, bytes.data(), bytes.size()); }
  std::string finish() override {
    std::string raw = big_endian(XXH64_digest(state_), 8);
    XXH64_reset(state_, 0);
    return raw;
  }

 private:
  XXH64_state_t* state_ = XXH64_createState();
};

class Xxh3State : public Digest::State {
 public:
  explicit Xxh3State(bool wide) : wide_(wide) { start(); }
  Xxh3State(const Xxh3State&) = delete;
  Xxh3State& operator=(const Xxh3State&) = delete;
  ~Xxh3State() override { XXH3_freeState(state_); }
  void update(std::string_view bytes) override {
    auto take_in = wide_ ? XXH3_128bits_update : XXH3_64bits_update;
    take_in(state_, bytes.data(), bytes.size());
  }
  std::string finish() override {
    std::string raw;
    if (wide_) {
      XXH128_hash_t hash = XXH3_128bits_digest(state_);
      raw = big_endian(hash.high64, 8) + big_endian(hash.low64, 8);
    } else {
      raw = big_endian(XXH3_64bits_digest(state_), 8);
    }
    start();
    return raw;
  }

 private:
  void start() { (wide_ ? XXH3_128bits_reset : XXH3_64bits_reset)(state_); }
  bool wide_;  // 128 bits
  XXH3_state_t* state_ = XXH3_createState();
};

std::unique_ptr<Digest::State> make_state(DigestKind kind) {
  switch (kind) {
    case DigestKind::kMd5:
    case DigestKind::kSha1:
    case DigestKind::kSha256:
    case DigestKind::kSha512: return std::make_unique<OpensslState>(kind);
    case DigestKind::kCrc32:
    case DigestKind::kCrc32c:
    case DigestKind::kCrc64Nvme: return std::make_unique<CrcState>(kind);
    case DigestKind::kXxh64: return std::make_unique<Xxh64State>();
    case DigestKind::kXxh3: return std::make_unique<Xxh3State>(false);
    case DigestKind::kXxh128: break;
  }
  return std::make_unique<Xxh3State>(true);
}

}  // namespace

Digest::Digest(DigestKind kind) : state_(make_state(kind)) {}
Digest::~Digest() = default;
Digest::Digest(Digest&&) noexcept = default;
Digest& Digest::operator=(Digest&&) noexcept = default;

void Digest::update(std::string_view bytes) { state_->update(bytes); }
std::string Digest::finish() { return state_->finish(); }

std::string digest(DigestKind kind, std::string_view bytes) {
  Digest running(kind);
  running.update(bytes);
  return running.finish();
}

std::string base64_encode(std::string_view bytes) {
  std::string text(4 * ((bytes.size() + 2) / 3) + 1, '\0');
  int size = EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()),
                             reinterpret_cast<const unsigned char*>(bytes.data()),
                             static_cast<int>(bytes.size()));
  text.resize(static_cast<size_t>(size));
  return text;
}

std::optional<std::string> base64_decode(std::string_view text, size_t want) {
  if (text.size() != 4 * ((want + 2) / 3)) return std::nullopt;
  std::string bytes(text.size(), '\0');
  int size = EVP_DecodeBlock(reinterpret_cast<unsigned char*>(bytes.data()),
                             reinterpret_cast<const unsigned char*>(text.data()),
                             static_cast<int>(text.size()));
  if (size < static_cast<int>(want)) return std::nullopt;
  bytes.resize(want);
  if (base64_encode(bytes) != text) return std::nullopt;
  return bytes;
}

}  // namespace covey
