// RecentErrors: the S3 requests of the last hour that were denied or failed, grouped by cause.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "s3gw/ops/request_record.h"

namespace covey {

// 501 is no failure: clients use it to find out what a store can do.
inline bool is_failure(int status) { return status >= 500 && status != 501; }
inline bool is_denial(int status) { return status == 403; }

class RecentErrors {
 public:
  static constexpr size_t kGroupsMax = 16;  // the group that was quiet for longest makes room
  static constexpr int64_t kMinutes = 60;

  struct Group {
    std::string error, user, action, bucket;  // equal for all of its requests
    std::string key, reason;                  // of the last request
    uint64_t count = 0;
  };

  static bool wants(const RequestOutcome& outcome) {
    return is_denial(outcome.status) || is_failure(outcome.status);
  }
  void add(const RequestRecord& record, TimePoint now);
  // The group with the latest request comes first.
  std::vector<Group> list(TimePoint now) const;

 private:
  struct Counted {
    Group group;
    std::deque<std::pair<int64_t, uint64_t>> minutes;  // minute and count, the oldest first
  };
  std::vector<Counted> groups_;
};

}  // namespace covey
