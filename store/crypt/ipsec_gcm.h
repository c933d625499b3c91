// AES-256-GCM from Intel's IPsec library, for x86 processors. It yields the same bytes as OpenSSL,
// which in Debian 12 does not use the vector instructions (VAES) and takes longer to set up a key.
#pragma once

#include <memory>
#include <span>
#include <string_view>

#include "store/crypt/chunk_cipher.h"

namespace covey {

struct IpsecGcm {
  std::string_view instructions;
  std::unique_ptr<ChunkCipher> (*with_key)(const DataKey& key);
};

// The variants that the library has and this processor can run, the fastest first.
std::span<const IpsecGcm> ipsec_gcm_variants();

}  // namespace covey
