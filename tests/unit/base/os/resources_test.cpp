#include "base/os/resources.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "base/core/limits.h"
#include "tests/unit/test.h"

namespace covey {
namespace {

// Folders and files like the kernel's, on a box with 16 GiB and 8 processors.
struct Cgroups {
  std::string dir = "/tmp/covey-cgroups-XXXXXX", mounts;

  Cgroups() { REQUIRE(::mkdtemp(dir.data()) != nullptr); }
  ~Cgroups() { std::filesystem::remove_all(dir); }
  void mount(const std::string& root, const std::string& point, const std::string& kind) {
    mounts += "30 20 0:26 " + root + " " + dir + "/" + point + " rw shared:4 - " + kind + "\n";
  }
  void write(const std::string& path, const std::string& text) {
    const std::filesystem::path file = dir + "/" + path;
    std::filesystem::create_directories(file.parent_path());
    std::ofstream(file) << text << "\n";
  }
  Resources of(std::string_view groups) {
    return within_cgroups({.memory_bytes = 16 * kGiB, .processors = 8}, groups, mounts);
  }
};

TEST_CASE_FIXTURE(Cgroups, "cgroup v2: the lowest limit on the way to the root counts") {
  mount("/", "v2", "cgroup2 cgroup2 rw");
  write("v2/a/memory.max", "268435456");
  write("v2/a/cpu.max", "max 100000");
  write("v2/a/b:c/memory.max", "536870912");
  write("v2/a/b:c/memory.high", "max");
  write("v2/a/b:c/cpu.max", "150000 100000");
  write("v2/other/memory.max", "4096");
  const Resources own = of("0::/a/b:c\n");
  EXPECT(own.memory_bytes == 256 * kMiB);
  EXPECT(own.cgroup_limits_memory);
  EXPECT(own.processors == 2);

  write("v2/a/b:c/memory.high", "134217728");
  write("v2/a/cpu.max", "1000 100000");
  EXPECT(of("0::/a/b:c\n").memory_bytes == 128 * kMiB);
  EXPECT(of("0::/a/b:c\n").processors == 1);
}

TEST_CASE_FIXTURE(Cgroups, "cgroup v1: each controller has a hierarchy of its own") {
  mount("/", "memory", "cgroup cgroup rw,memory");
  mount("/", "cpu", "cgroup cgroup rw,cpu,cpuacct");
  write("memory/memory.limit_in_bytes", "9223372036854771712");
  write("memory/m/memory.limit_in_bytes", "268435456");
  write("memory/c/memory.limit_in_bytes", "4096");
  write("cpu/c/cpu.cfs_quota_us", "300000");
  write("cpu/c/cpu.cfs_period_us", "100000");
  write("cpu/c/d/cpu.cfs_quota_us", "-1");
  write("cpu/c/d/cpu.cfs_period_us", "100000");
  const Resources own = of("5:cpuset:/\n4:memory:/m/n\n2:cpu,cpuacct:/c/d\n0::/\n");
  EXPECT(own.memory_bytes == 256 * kMiB);
  EXPECT(own.processors == 3);
}

TEST_CASE_FIXTURE(Cgroups, "a container's mount begins at its own cgroup") {
  mount("/docker/1f", "memory", "cgroup cgroup rw,memory");
  write("memory/memory.limit_in_bytes", "536870912");
  EXPECT(of("4:memory:/docker/1f\n").memory_bytes == 512 * kMiB);
  write("memory/memory.stat", "cache 4096\nhierarchical_memory_limit 268435456");
  EXPECT(of("4:memory:/docker/1f\n").memory_bytes == 256 * kMiB);
  EXPECT(of("4:memory:/docker/1f2\n").memory_bytes == 16 * kGiB);
}

TEST_CASE_FIXTURE(Cgroups, "limits above the box's size, and unreadable ones, change nothing") {
  mount("/", "v2", "cgroup2 cgroup2 rw");
  write("v2/large/memory.max", "68719476736");
  write("v2/large/cpu.max", "6400000 100000");
  write("v2/odd/memory.max", "");
  write("v2/odd/cpu.max", "100000 0");
  for (const char* groups : {"0::/large\n", "0::/odd\n", "0::/gone\n", "0::/../x\n", "0\n", ""}) {
    CAPTURE(groups);
    EXPECT(of(groups).memory_bytes == 16 * kGiB);
    EXPECT(of(groups).processors == 8);
    EXPECT_FALSE(of(groups).cgroup_limits_memory);
  }
}

}  // namespace
}  // namespace covey
