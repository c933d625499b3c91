#include "store/crypt/ipsec_gcm.h"

#ifdef COVEY_IPSEC_MB
#include <cpuid.h>
#include <sodium.h>

#define NO_COMPAT_IMB_API_053  // its old names are macros such as MD5
#include <intel-ipsec-mb.h>

#include <array>
#include <type_traits>
#include <vector>

#include "store/crypt/aes_instructions.h"
#include "store/crypt/unsigned_bytes.h"

// The library exports these, but its header offers them only through a manager. That would link in
// all 12 MB of it, and keep 3 MB resident.
extern "C" {
std::remove_pointer_t<aes_gcm_pre_t> aes_gcm_pre_256_vaes_avx512, aes_gcm_pre_256_vaes_avx2;
std::remove_pointer_t<aes_gcm_enc_dec_t> aes_gcm_enc_256_vaes_avx512, aes_gcm_dec_256_vaes_avx512,
    aes_gcm_enc_256_vaes_avx2, aes_gcm_dec_256_vaes_avx2;
}

namespace covey {
namespace {

template <aes_gcm_pre_t kExpandKey, aes_gcm_enc_dec_t kEncrypt, aes_gcm_enc_dec_t kDecrypt>
class IpsecChunks : public ChunkCipher {
 public:
  static std::unique_ptr<ChunkCipher> with_key(const DataKey& key) {
    return std::make_unique<IpsecChunks>(key);
  }

  explicit IpsecChunks(const DataKey& key) { kExpandKey(key.data(), &keys_); }
  ~IpsecChunks() override { sodium_memzero(&keys_, sizeof keys_); }
  IpsecChunks(const IpsecChunks&) = delete;
  IpsecChunks& operator=(const IpsecChunks&) = delete;

  void seal(std::string_view plain, uint64_t chunk, unsigned char* to) override {
    kEncrypt(&keys_, &context_, to, unsigned_bytes(plain), plain.size(), nonce_of(chunk).data(),
             nullptr, 0, to + plain.size(), kCipherTagBytes);
  }
  bool open(std::string_view sealed, uint64_t chunk, unsigned char* to) override {
    const size_t size = sealed.size() - kCipherTagBytes;
    std::array<unsigned char, kCipherTagBytes> tag{};
    kDecrypt(&keys_, &context_, to, unsigned_bytes(sealed), size, nonce_of(chunk).data(), nullptr,
             0, tag.data(), tag.size());
    return crypto_verify_16(tag.data(), unsigned_bytes(sealed) + size) == 0;
  }

 private:
  alignas(64) gcm_key_data keys_{};
  gcm_context_data context_{};
};

bool has_vaes() {
  unsigned a = 0, b = 0, c = 0, d = 0;
  const unsigned both = bit_VAES | bit_VPCLMULQDQ;
  return __get_cpuid_count(7, 0, &a, &b, &c, &d) == 1 && (c & both) == both;
}

std::vector<IpsecGcm> find_gcm_variants() {
  std::vector<IpsecGcm> found;
  if (!has_aes_instructions() || !__builtin_cpu_supports("avx2") || !__builtin_cpu_supports("bmi2"))
    return found;
  if (has_vaes() && __builtin_cpu_supports("avx512vl") && __builtin_cpu_supports("avx512bw") &&
      __builtin_cpu_supports("avx512dq"))
    found.push_back(
        {"VAES and AVX-512", IpsecChunks<aes_gcm_pre_256_vaes_avx512, aes_gcm_enc_256_vaes_avx512,
                                         aes_gcm_dec_256_vaes_avx512>::with_key});
#ifdef COVEY_IPSEC_MB_VAES_AVX2
  if (has_vaes())
    found.push_back(
        {"VAES and AVX2", IpsecChunks<aes_gcm_pre_256_vaes_avx2, aes_gcm_enc_256_vaes_avx2,
                                      aes_gcm_dec_256_vaes_avx2>::with_key});
#endif
  found.push_back({"AVX2", IpsecChunks<aes_gcm_pre_256_avx_gen4, aes_gcm_enc_256_avx_gen4,
                                       aes_gcm_dec_256_avx_gen4>::with_key});
  return found;
}

}  // namespace

std::span<const IpsecGcm> ipsec_gcm_variants() {
  static const std::vector<IpsecGcm> variants = find_gcm_variants();
  return variants;
}

}  // namespace covey

#else

namespace covey {

std::span<const IpsecGcm> ipsec_gcm_variants() { return {}; }

}  // namespace covey

#endif
