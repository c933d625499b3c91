// What the kernel has counted for the TCP connections of this process.
#pragma once

#include <chrono>
#include <vector>

#include "base/async/net.h"

namespace covey {

struct TcpCounters {
  uint64_t id = 0;  // the same for as long as the connection is open
  Address peer;
  uint64_t bytes = 0;     // of both directions, with the headers of TCP and IP
  uint64_t segments = 0;  // sent, with data
  uint64_t retransmitted = 0;
  int fd = -1;  // its owner may close it at any time
};

// Also of the sockets that libraries own. Empty without /proc. Any thread.
std::vector<TcpCounters> tcp_counters();
// Zero if `fd` is not a connected TCP socket.
std::chrono::microseconds shortest_round_trip(int fd);

}  // namespace covey
