// Which answers a client's read may get (docs/internals/adr/0029-local-reads.md).
#pragma once

#include <cstdint>

namespace covey {

enum class ReadMode : uint8_t {
  kQuorum,
  kLocal,  // also that of one replica with a read lease; it is linearizable all the same
  kStale,  // also, while no quorum answers, that of the replicas that do
};

}  // namespace covey
