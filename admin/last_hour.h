// LastHour: the S3 requests of each of the last 60 minutes. It reads the gateway's counters every
// few seconds, so requests pay nothing for it.
#pragma once

#include <cstdint>
#include <map>

#include "proto/admin.api.h"
#include "s3gw/ops/request_counters.h"

namespace covey {

class LastHour {
 public:
  static constexpr int64_t kMinutes = 60;
  struct Counts {
    uint64_t requests = 0, denied = 0, failed = 0;
  };
  static Counts totals_of(const RequestCounters& counters);

  // The growth of `totals` since the last call counts for the minute of `now`.
  void sample(const Counts& totals, WallTime now);
  api::RequestsByMinute until(WallTime now) const;

 private:
  Counts totals_;
  std::map<int64_t, Counts> minutes_;
};

}  // namespace covey
