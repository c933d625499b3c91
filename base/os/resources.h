// How much of the box this process may use. A container or a systemd unit may allow far less than
// the box has, so every default that depends on memory or processors starts here.
#pragma once

#include <cstdint>
#include <limits>
#include <string>
#include <string_view>

namespace covey {

struct Resources {
  static constexpr uint64_t kUnlimited = std::numeric_limits<uint64_t>::max();
  uint64_t memory_bytes = kUnlimited;   // with the page cache
  uint64_t processors = kUnlimited;     // at least 1; a quota of 1.5 counts as 2
  uint64_t address_bytes = kUnlimited;  // `ulimit -v`
  bool cgroup_limits_memory = false;    // the box has more
};

// As they were at the first call. Any thread.
const Resources& own_resources();

// `box` within the limits of the process's cgroups and of all their parents, in v1 and v2.
// `groups`, `mounts`: as in /proc/self/cgroup and /proc/self/mountinfo. A limit that cannot be read
// is no limit.
Resources within_cgroups(Resources box, std::string_view groups, std::string_view mounts);

// Under `ulimit -v`, gives smaller stacks to the threads that start afterwards, those of libraries
// too. A stack counts against that limit in full, however little of it is used.
void fit_thread_stacks();

}  // namespace covey
