#include "store/crypt/aes_instructions.h"

#include <openssl/crypto.h>

#if defined(__aarch64__)
#include <asm/hwcap.h>
#include <sys/auxv.h>
#endif

#include <charconv>
#include <cstdint>

namespace covey {
namespace {

// GCM needs both: the rounds of AES, and multiplication without carries.
struct AesBits {
  std::string_view prefix;
  uint64_t both;
};
constexpr AesBits kAesBits[] = {{"OPENSSL_ia32cap=0x", 1ull << 57 | 1ull << 33},
                                {"OPENSSL_armcap=0x", 1ull << 2 | 1ull << 5}};

bool processor_has_aes() {
#if defined(__x86_64__)
  return __builtin_cpu_supports("aes") && __builtin_cpu_supports("pclmul");
#elif defined(__aarch64__)
  const unsigned long both = HWCAP_AES | HWCAP_PMULL;
  return (getauxval(AT_HWCAP) & both) == both;
#else
  return false;
#endif
}

}  // namespace

bool openssl_lacks_aes(std::string_view settings) {
  for (const auto& [prefix, both] : kAesBits) {
    if (!settings.starts_with(prefix)) continue;
    uint64_t bits = 0;
    const auto read = std::from_chars(settings.begin() + prefix.size(), settings.end(), bits, 16);
    return read.ec == std::errc() && (bits & both) != both;
  }
  return false;
}

bool has_aes_instructions() {
  static const bool has = [] {
    const char* settings = OPENSSL_info(OPENSSL_INFO_CPU_SETTINGS);
    return processor_has_aes() && !(settings && openssl_lacks_aes(settings));
  }();
  return has;
}

}  // namespace covey
