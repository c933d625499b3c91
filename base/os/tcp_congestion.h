// Selects the congestion control of connections to other sites. BBR keeps its speed when packets
// are lost and after a pause. On a local network its pacing
// would only cost CPU time, so those connections keep the system's default. Any thread.
#pragma once

#include <cstdint>

#include "base/async/net.h"

namespace covey {

enum class TcpPath : uint8_t { kLocal, kDistantWithBbr, kDistantWithoutBbr };

// For a connected socket. Other descriptors are left alone, and count as local.
TcpPath select_congestion_control(int fd);
// For all connections of this process to `peer`, including those that a library owns.
void select_congestion_control(const Address& peer);

}  // namespace covey
