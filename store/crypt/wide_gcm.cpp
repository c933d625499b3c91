#include "store/crypt/wide_gcm.h"

#ifdef COVEY_IPSEC_MB
#include <cpuid.h>
#include <sodium.h>

#define NO_COMPAT_IMB_API_053  // its old names are macros such as MD5
#include <intel-ipsec-mb.h>

#include <type_traits>

#include "store/crypt/unsigned_bytes.h"

// The library exports these, but its header offers them only through a manager. That would link in
// all 12 MB of it, and keep 3 MB resident.
extern "C" {
std::remove_pointer_t<aes_gcm_pre_t> aes_gcm_pre_256_vaes_avx512;
std::remove_pointer_t<aes_gcm_enc_dec_t> aes_gcm_enc_256_vaes_avx512, aes_gcm_dec_256_vaes_avx512;
}

namespace covey {
namespace {

bool has_wide_aes() {
  unsigned a = 0, b = 0, c = 0, d = 0;
  const unsigned both = bit_VAES | bit_VPCLMULQDQ;
  return __builtin_cpu_supports("avx512vl") && __builtin_cpu_supports("avx512bw") &&
         __builtin_cpu_supports("avx512dq") && __get_cpuid_count(7, 0, &a, &b, &c, &d) == 1 &&
         (c & both) == both;
}

class WideGcmChunks : public ChunkCipher {
 public:
  explicit WideGcmChunks(const DataKey& key) { aes_gcm_pre_256_vaes_avx512(key.data(), &keys_); }
  ~WideGcmChunks() override { sodium_memzero(&keys_, sizeof keys_); }
  WideGcmChunks(const WideGcmChunks&) = delete;
  WideGcmChunks& operator=(const WideGcmChunks&) = delete;

  void seal(std::string_view plain, uint64_t chunk, unsigned char* to) override {
    aes_gcm_enc_256_vaes_avx512(&keys_, &context_, to, unsigned_bytes(plain), plain.size(),
                                nonce_of(chunk).data(), nullptr, 0, to + plain.size(),
                                kCipherTagBytes);
  }
  bool open(std::string_view sealed, uint64_t chunk, unsigned char* to) override {
    const size_t size = sealed.size() - kCipherTagBytes;
    std::array<unsigned char, kCipherTagBytes> tag{};
    aes_gcm_dec_256_vaes_avx512(&keys_, &context_, to, unsigned_bytes(sealed), size,
                                nonce_of(chunk).data(), nullptr, 0, tag.data(), tag.size());
    return crypto_verify_16(tag.data(), unsigned_bytes(sealed) + size) == 0;
  }

 private:
  alignas(64) gcm_key_data keys_;
  gcm_context_data context_;
};

}  // namespace

std::unique_ptr<ChunkCipher> wide_gcm(const DataKey& key) {
  static const bool possible = has_wide_aes();
  return possible ? std::make_unique<WideGcmChunks>(key) : nullptr;
}

}  // namespace covey

#else

namespace covey {

std::unique_ptr<ChunkCipher> wide_gcm(const DataKey&) { return nullptr; }

}  // namespace covey

#endif
