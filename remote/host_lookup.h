// HostLookup: the addresses of one host name. The system's resolver can block for many seconds, so
// it runs on a thread of its own, which nobody waits for at the end.
#pragma once

#include <memory>
#include <vector>

#include "base/async/clock.h"
#include "base/async/net.h"
#include "base/core/result.h"

namespace covey {

class HostLookup {
 public:
  // `clock` and `interrupted` outlive it.
  HostLookup(Clock& clock, const bool& interrupted, Address server)
      : clock_(clock), interrupted_(interrupted), server_(std::move(server)) {}

  // At least one numeric address. Calls that overlap share one lookup, and its result is kept for
  // some seconds. Errors: kUnavailable, kTimeout, kCancelled.
  Task<Result<std::vector<Address>>> addresses(TimePoint deadline);

 private:
  struct Asked;

  Clock& clock_;
  const bool& interrupted_;
  const Address server_;
  std::shared_ptr<Asked> asked_;
  TimePoint asked_at_;
};

}  // namespace covey
