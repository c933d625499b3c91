// What the kernel has counted for the TCP connections of this process.
#pragma once

#include <vector>

#include "base/async/net.h"

namespace covey {

struct TcpCounters {
  uint64_t id = 0;  // the same for as long as the connection is open
  Address peer;
  uint64_t bytes = 0;     // of both directions, with the headers of TCP and IP
  uint64_t segments = 0;  // sent, with data
  uint64_t retransmitted = 0;
};

// Also of the sockets that libraries own. Empty without /proc. Any thread.
std::vector<TcpCounters> tcp_counters();

}  // namespace covey
