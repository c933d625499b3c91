#include "box/unit_files.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <cctype>
#include <cstdlib>
#include <filesystem>

#include "base/os/mounts.h"
#include "peer/identity/private_file.h"

namespace covey {
namespace {

constexpr const char* kUnitsDirectory = "/etc/systemd/system";
constexpr const char* kDiskReturnUnit = "covey-disk-return.service";
constexpr const char* kDiskDropIn = "covey-disk.conf";
// The Ansible role of release 1.1 wrote this one, with RequiresMountsFor=.
constexpr const char* kFormerDropIn = "/etc/systemd/system/covey.service.d/disks.conf";

// As `systemd-escape --path`.
std::string unit_of_path(const std::filesystem::path& path, std::string_view type) {
  std::string name;
  for (const char c : path.lexically_normal().relative_path().string()) {
    const auto byte = static_cast<unsigned char>(c);
    const bool plain =
        std::isalnum(byte) != 0 || c == '_' || c == ':' || (c == '.' && !name.empty());
    name += c == '/' ? "-" : plain ? std::string(1, c) : fmt::format("\\x{:02x}", byte);
  }
  return fmt::format("{}.{}", name, type);
}

std::string without_specifiers(std::string_view path) {
  std::string text;
  for (const char c : path) text.append(c == '%' ? 2 : 1, c);
  return text;
}

std::set<std::string> installed_unit_files() {
  std::set<std::string> files{kUnitDropIn, fmt::format("{}/{}", kUnitsDirectory, kDiskReturnUnit)};
  if (text_of_file(kFormerDropIn).starts_with("# Written by Ansible.")) files.insert(kFormerDropIn);
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(kUnitsDirectory, error))
    if (entry.path().extension() == ".d") files.insert(entry.path() / kDiskDropIn);
  return files;
}

}  // namespace

// RequiresMountsFor= would stop the service with a disk, and WantsMountsFor= needs systemd 256.
// Units that do not exist are ignored.
std::string wait_for_mounts(const std::set<std::string>& directories) {
  std::set<std::string> units;
  for (const std::string& directory : directories)
    for (std::filesystem::path at = directory; at.has_relative_path(); at = at.parent_path())
      if (at.has_filename()) units.insert(unit_of_path(at, "mount"));
  return units.empty() ? "" : fmt::format("Wants={0}\nAfter={0}\n", fmt::join(units, " "));
}

// The service's mount namespace keeps the dead file system, so only a new process can use the disk.
// A restart stops the process first and then mounts the disk, which XFS refuses in the other order.
UnitFiles units_for_returning(const RemovableDisks& disks) {
  constexpr std::string_view kHead = "# Written by `covey prepare`.\n";
  UnitFiles files;
  std::string conditions;
  for (const auto& [point, device] : disks) {
    const std::string mount = unit_of_path(point, "mount");
    const auto drop_in = [](const std::string& unit) {
      return fmt::format("{}/{}.d/{}", kUnitsDirectory, unit, kDiskDropIn);
    };
    // Open files would otherwise keep a disk mounted that has disappeared.
    files[drop_in(mount)] = fmt::format("{}[Mount]\nLazyUnmount=yes\n", kHead);
    files[drop_in(unit_of_path(device, "device"))] =
        fmt::format("{}[Unit]\nWants={}\n", kHead, kDiskReturnUnit);
    conditions += fmt::format("After={}\nConditionPathExists={}\nConditionPathIsMountPoint=|!{}\n",
                              mount, without_specifiers(device), without_specifiers(point));
  }
  if (disks.empty()) return files;
  files[fmt::format("{}/{}", kUnitsDirectory, kDiskReturnUnit)] = fmt::format(
      "{}[Unit]\nDescription=Restart Covey when a disk is reconnected\n# Covey needs all its disks "
      "to start, so all must be present and at least one "
      "unmounted.\n{}[Service]\nType=oneshot\nExecStart=systemctl --no-block try-restart "
      "covey.service\n",
      kHead, conditions);
  return files;
}

Status install_unit_files(const UnitFiles& files) {
  std::error_code error;
  bool changed = false;
  for (const auto& [path, text] : files) {
    if (text_of_file(path.c_str()) == text) continue;
    std::filesystem::create_directories(std::filesystem::path(path).parent_path(), error);
    // Synced: an empty one after a power cut would leave the service without its folders.
    TRY_STATUS(replace_private(path, text));
    (void)::chmod(path.c_str(), 0644);  // systemd warns of a unit that only root can read
    changed = true;
  }
  for (const std::string& path : installed_unit_files())
    if (!files.contains(path) && std::filesystem::remove(path, error)) changed = true;
  if (!changed || std::system("systemctl daemon-reload") == 0) return {};
  return fail(ErrorCode::kIo, "systemctl daemon-reload failed");
}

}  // namespace covey
