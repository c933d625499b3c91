#include "admin/metrics.h"
#include "base/os/descriptors.h"

#include <dirent.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <fstream>
#include <limits>
#include <string>

namespace covey {
namespace {

// Of /proc/self/stat, in its order (proc(5)).
struct ProcessStat {
  uint64_t user_ticks = 0, system_ticks = 0, start_ticks = 0, resident_pages = 0;
};

ProcessStat process_stat() {
  std::ifstream in("/proc/self/stat");
  in.ignore(std::numeric_limits<std::streamsize>::max(), ')');  // the name may hold spaces
  ProcessStat stat;
  std::string field;
  for (int number = 3; number <= 24 && in >> field; ++number) {
    const uint64_t value = std::strtoull(field.c_str(), nullptr, 10);
    if (number == 14) stat.user_ticks = value;
    if (number == 15) stat.system_ticks = value;
    if (number == 22) stat.start_ticks = value;
    if (number == 24) stat.resident_pages = value;
  }
  return stat;
}

// Unix time; 0: not known. It moves when the clock is set.
uint64_t boot_seconds() {
  std::ifstream in("/proc/stat");
  std::string word;
  uint64_t value = 0;
  while (in >> word)
    if (word == "btime" && in >> value) return value;
  return 0;
}

size_t open_files() {
  DIR* files = ::opendir("/proc/self/fd");
  size_t count = 0;
  while (files && ::readdir(files)) ++count;
  if (files) ::closedir(files);
  return count - std::min<size_t>(count, 3);  // ".", ".." and this one
}

}  // namespace

void tell_process(MetricText& out) {
  const ProcessStat stat = process_stat();
  const auto ticks = static_cast<double>(::sysconf(_SC_CLK_TCK));
  const auto cpu_ticks = static_cast<double>(stat.user_ticks + stat.system_ticks);
  out.add("process_cpu_seconds_total", "CPU time used by this process.", cpu_ticks / ticks);
  out.add("process_resident_memory_bytes",
          "Resident memory of this process, including mapped files.",
          static_cast<double>(stat.resident_pages) * static_cast<double>(::sysconf(_SC_PAGESIZE)));
  static const uint64_t boot = boot_seconds();  // or it would seem to start again
  if (boot > 0)
    out.add("process_start_time_seconds", "Start time of this process.",
            static_cast<double>(boot) + static_cast<double>(stat.start_ticks) / ticks);
  out.add("process_open_fds", "Number of open file descriptors.", open_files());
  out.add("process_max_fds", "Maximum number of open file descriptors.", descriptor_limit());
}

}  // namespace covey
