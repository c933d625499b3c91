// OsRng: random numbers from the kernel, mixed with the clock.
//
// It keeps no state, because a VM that is rolled back to a snapshot would resume that state and
// issue the same IDs again. A body's key is derived from its version ID, so a repeated ID would
// reuse a key and nonce. Each number costs a system call.
#pragma once

#include <cstdint>
#include <span>

#include "base/async/rng.h"

namespace covey {

class OsRng final : public Rng {
 public:
  // From the first one on, libsodium's random bytes are mixed with the clock, too.
  OsRng();
  uint64_t next() override;
};

// Makes equal `bytes` differ from one nanosecond to the next. The kernel's generator is part of a
// snapshot, too, and is reseeded at a rollback only if the hypervisor has a VM generation ID.
void mix_with_clock(std::span<unsigned char> bytes);

}  // namespace covey
