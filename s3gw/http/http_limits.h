// How long an HTTP connection may take, and how many there may be.
#pragma once

#include <functional>

#include "base/async/clock.h"
#include "base/core/limits.h"

namespace covey {

struct HttpLimits {
  Duration head = std::chrono::seconds(20);  // from a request's first byte to its last header: 408
  Duration idle = std::chrono::seconds(75);  // between requests
  Duration body_stall = std::chrono::seconds(30);
  uint64_t body_bytes_per_s_min = 1024;  // over body_stall, and over write_stall for a response
  // While this says true others wait for the memory that bodies hold which come too slowly: then
  // these are the limits.
  std::function<bool()> hurried;
  Duration hurried_stall = std::chrono::seconds(5);
  uint64_t hurried_bytes_per_s_min = 64 * 1024;
  Duration write_stall = std::chrono::seconds(60);
  Duration linger =
      std::chrono::seconds(2);  // reading on after an early answer, so that the client sees it
  size_t connections_max = kHttpConnectionsMax;
  std::function<void()> on_refused_connection;  // may be empty
};

}  // namespace covey
