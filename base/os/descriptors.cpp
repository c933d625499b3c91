#include "base/os/descriptors.h"

#include <fcntl.h>
#include <sys/resource.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <chrono>

#include "base/core/limits.h"
#include "base/os/blocking_files.h"

namespace covey {
namespace {

constexpr uint64_t kDescriptorsReserved = 96;
constexpr uint64_t kConsoleConnectionsMax = 256;  // a browser opens six
constexpr uint64_t kDescriptorShareMin = 8;
constexpr std::chrono::minutes kShortageReportedFor{1};

std::atomic<std::chrono::steady_clock::time_point> shortage_reported_until;

bool is_out_of_descriptors(int error_number) {
  return error_number == EMFILE || error_number == ENFILE;
}

}  // namespace

void raise_descriptor_limit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = limit.rlim_max;
  (void)::setrlimit(RLIMIT_NOFILE, &limit);  // the budget follows whichever limit is in force
}

uint64_t descriptor_limit() {
  rlimit limit{RLIM_INFINITY, RLIM_INFINITY};
  (void)::getrlimit(RLIMIT_NOFILE, &limit);
  return limit.rlim_cur;
}

DescriptorBudget descriptor_budget(uint64_t limit) {
  auto up_to = [](uint64_t wanted, uint64_t most) {
    return static_cast<size_t>(std::clamp(wanted, kDescriptorShareMin, most));
  };
  DescriptorBudget budget;
  budget.segment_files = up_to(limit / 16, kOpenSegmentsMax);
  budget.console_connections = up_to(limit / 16, kConsoleConnectionsMax);
  const uint64_t taken =
      kDescriptorsReserved + 2 * budget.segment_files + 2 * budget.console_connections;
  budget.s3_connections = up_to(limit - std::min(limit, taken), kHttpConnectionsMax);
  return budget;
}

ErrorCode file_error_code(int error_number) {
  if (error_number == ENOSPC || error_number == EDQUOT) return ErrorCode::kNoSpace;
  if (!is_out_of_descriptors(error_number)) return ErrorCode::kIo;
  note_descriptor_shortage();
  return ErrorCode::kOverloaded;
}

void note_descriptor_shortage() {
  shortage_reported_until = std::chrono::steady_clock::now() + kShortageReportedFor;
}

bool has_descriptor_shortage() {
  // libuv drops the connections that it cannot accept without reporting them, hence the probe.
  const Fd probe(::open("/", O_PATH | O_CLOEXEC));
  if (probe.value < 0 && is_out_of_descriptors(errno)) note_descriptor_shortage();
  return std::chrono::steady_clock::now() < shortage_reported_until.load();
}

}  // namespace covey
