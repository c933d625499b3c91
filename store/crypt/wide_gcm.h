// AES-256-GCM by the vector instructions of new x86 processors (VAES), out of Intel's IPsec
// library. Debian 12's OpenSSL does not use them, and takes four times as long. The bytes are the
// same.
#pragma once

#include <memory>

#include "store/crypt/chunk_cipher.h"

namespace covey {

// Null where the processor or the build lacks it.
std::unique_ptr<ChunkCipher> wide_gcm(const DataKey& key);

}  // namespace covey
