#include "base/os/resources.h"

#include <pthread.h>
#include <sched.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <vector>

#include "base/core/limits.h"
#include "base/os/mounts.h"

namespace covey {
namespace {

// What glibc gives a thread on x86-64 if `ulimit -s` is unlimited. Otherwise it is usually 8 MiB.
constexpr size_t kSmallStackBytes = 2 * kMiB;

// The kernel writes "max" or -1 where nothing is limited.
uint64_t next_limit(std::istream& words) {
  int64_t number = 0;
  return words >> number && number > 0 ? static_cast<uint64_t>(number) : Resources::kUnlimited;
}

uint64_t limit_in(const std::string& path) {
  std::ifstream file(path);
  return next_limit(file);
}

// In v1 this also covers the parents that a container does not see.
uint64_t inherited_memory_limit(const std::string& folder) {
  std::ifstream file(folder + "/memory.stat");
  for (std::string word; file >> word;)
    if (word == "hierarchical_memory_limit") return next_limit(file);
  return Resources::kUnlimited;
}

uint64_t processors_in(uint64_t quota, uint64_t period) {
  if (quota == Resources::kUnlimited || period == Resources::kUnlimited)
    return Resources::kUnlimited;
  return (quota + period - 1) / period;
}

// A folder has only the files of its version and its controllers.
void apply_cgroup(const std::string& folder, Resources& own) {
  // Above memory.high the kernel nearly halts the process.
  const uint64_t memory =
      std::min({limit_in(folder + "/memory.max"), limit_in(folder + "/memory.high"),
                limit_in(folder + "/memory.limit_in_bytes"), inherited_memory_limit(folder)});
  if (memory < own.memory_bytes) own.memory_bytes = memory, own.cgroup_limits_memory = true;
  std::ifstream cpu_max(folder + "/cpu.max");
  const uint64_t quota = next_limit(cpu_max), period = next_limit(cpu_max);
  own.processors = std::min({own.processors, processors_in(quota, period),
                             processors_in(limit_in(folder + "/cpu.cfs_quota_us"),
                                           limit_in(folder + "/cpu.cfs_period_us"))});
}

// `controllers`: "cpu,cpuacct" in v1, and empty in v2.
bool shows_hierarchy(const Mount& mount, const std::string& controllers) {
  if (controllers.empty()) return mount.type == "cgroup2";
  return mount.type == "cgroup" &&
         mount.own_options.find("," + controllers + ",") != std::string::npos;
}

// The group's folder and those of its parents, as far as the mount shows them. A container's mount
// begins at the container's own group.
std::vector<std::string> cgroup_folders(const Mount& mount, const std::filesystem::path& group) {
  std::vector<std::string> folders{mount.point};
  for (const auto& name : group.lexically_relative(mount.root)) {
    if (name == "..") return {};  // the mount shows another branch
    if (name != ".") folders.push_back(folders.back() + "/" + name.string());
  }
  return folders;
}

Resources box_resources() {
  Resources box;
  box.memory_bytes = static_cast<uint64_t>(::sysconf(_SC_PHYS_PAGES)) *
                     static_cast<uint64_t>(::sysconf(_SC_PAGESIZE));
  cpu_set_t allowed;  // it follows the cgroup's cpuset
  const bool is_known = ::sched_getaffinity(0, sizeof allowed, &allowed) == 0;
  const long processors = is_known ? CPU_COUNT(&allowed) : ::sysconf(_SC_NPROCESSORS_ONLN);
  box.processors = static_cast<uint64_t>(std::max(processors, 1L));
  rlimit limit{};
  if (::getrlimit(RLIMIT_AS, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY)
    box.address_bytes = limit.rlim_cur;
  return box;
}

}  // namespace

// "4:cpu,cpuacct:/system.slice/covey.service"
Resources within_cgroups(Resources box, std::string_view groups, std::string_view mounts) {
  const std::vector<Mount> mounted = all_mounts(mounts);
  std::istringstream lines{std::string(groups)};
  for (std::string number, controllers, group; std::getline(lines, number, ':') &&
                                               std::getline(lines, controllers, ':') &&
                                               std::getline(lines, group);) {
    for (const Mount& mount : mounted) {
      if (!shows_hierarchy(mount, controllers)) continue;
      for (const std::string& folder : cgroup_folders(mount, group)) apply_cgroup(folder, box);
    }
  }
  return box;
}

const Resources& own_resources() {
  static const Resources own = within_cgroups(box_resources(), text_of_file("/proc/self/cgroup"),
                                              text_of_file("/proc/self/mountinfo"));
  return own;
}

void fit_thread_stacks() {
  pthread_attr_t usual;
  if (own_resources().address_bytes == Resources::kUnlimited ||
      ::pthread_getattr_default_np(&usual) != 0)
    return;
  size_t bytes = 0;
  ::pthread_attr_getstacksize(&usual, &bytes);
  ::pthread_attr_setstacksize(&usual, std::min(bytes, kSmallStackBytes));
  ::pthread_setattr_default_np(&usual);
  ::pthread_attr_destroy(&usual);
}

}  // namespace covey
