#include "doctor/write_cache.h"

#include <algorithm>

#include "base/os/mounts.h"

namespace covey {

std::vector<std::string> unflushed_usb_disks(const std::filesystem::path& device) {
  namespace fs = std::filesystem;
  constexpr size_t kStackedDevicesMax = 256;
  std::vector<std::string> names;
  std::vector<fs::path> stack = {device};
  for (size_t next = 0; next < std::min(stack.size(), kStackedDevicesMax); ++next) {
    std::error_code error;
    fs::path disk = fs::canonical(stack[next], error);
    if (error) continue;
    if (fs::exists(disk / "partition", error)) disk = disk.parent_path();
    for (fs::directory_iterator at(disk / "slaves", error); at != end(at); at.increment(error))
      stack.push_back(at->path());
    if (disk.native().find("/usb") != std::string::npos &&
        text_of_file((disk / "queue/write_cache").c_str()).starts_with("write through") &&
        std::ranges::count(names, disk.filename().native()) == 0)
      names.push_back(disk.filename());
  }
  return names;
}

}  // namespace covey
