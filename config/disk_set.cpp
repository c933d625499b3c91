#include "config/disk_set.h"

#include <fcntl.h>
#include <fmt/format.h>

#include <algorithm>
#include <cerrno>

#include "base/core/text.h"
#include "base/os/blocking_files.h"
#include "config/memory_cap.h"
#include "peer/identity/private_file.h"
#include "report/json.h"

namespace covey {
namespace {

constexpr uint64_t kDiskLabelFormat = 1;
constexpr size_t kDiskLabelBytesMax = 8 * kConfigBytesMax;

// Moves a listen address to this disk's port.
Status shift_port(const char* setting, uint32_t number, std::string& listen) {
  Address address = *parse_listen(listen);
  if (address.port == 0 || address.port + kSetDisksMax > UINT16_MAX)
    return fail(ErrorCode::kInvalid,
                fmt::format("`{}` must have a port from 1 to {}, because each disk uses the next "
                            "port after the previous disk's",
                            setting, UINT16_MAX - kSetDisksMax));
  address.port = static_cast<uint16_t>(address.port + number - 1);
  listen = address.str();
  return {};
}

Status assign_disk_ports(const DiskLabel& label, Config& config) {
  const Config defaults;
  const DiskSet& set = label.set;
  if (config.listen_gossip == defaults.listen_gossip)
    config.listen_gossip = fmt::format("127.0.0.1:{}", set.first_port);
  if (config.listen_rpc == defaults.listen_rpc)
    config.listen_rpc = fmt::format("127.0.0.1:{}", set.first_port + kSetDisksMax);
  Address seed = *parse_listen(config.listen_gossip);
  if (std::abs(seed.port - parse_listen(config.listen_rpc)->port) < std::ssize(set.disks))
    return fail(ErrorCode::kInvalid,
                fmt::format("the ports of `gossip_listen` and `rpc_listen` must be at least {} "
                            "apart, because each disk uses its own",
                            set.disks.size()));
  if (unspecified(seed.host)) seed.host = "127.0.0.1";
  for (uint32_t number = 1; number <= set.disks.size(); ++number, ++seed.port)
    if (number != label.number) config.seeds.push_back(seed.str());
  TRY_STATUS(shift_port("gossip_listen", label.number, config.listen_gossip));
  TRY_STATUS(shift_port("rpc_listen", label.number, config.listen_rpc));
  if (config.listen_admin.empty()) return {};
  return shift_port("admin_listen", label.number, config.listen_admin);
}

// Empty: the path has no range.
Result<std::vector<std::string>> expand_first_range(const std::string& path) {
  const size_t dots = path.find("...", path.find('{'));
  if (dots == path.npos) return std::vector<std::string>();
  const size_t open = path.rfind('{', dots), close = path.find('}', dots);
  const std::string from = path.substr(open + 1, dots - open - 1);
  const auto first = parse_number<uint32_t>(from);
  const auto last = parse_number<uint32_t>(path.substr(dots + 3, close - dots - 3));
  if (close == path.npos || !first || !last || *last < *first)
    return fail(ErrorCode::kInvalid,
                toml_text(path) + " has an invalid range; write it as in /data{1...4}");
  std::vector<std::string> paths;
  for (uint64_t n = *first; n <= *last && paths.size() <= kSetDisksMax; ++n)
    paths.push_back(
        fmt::format("{}{:0{}}{}", path.substr(0, open), n, from.size(), path.substr(close + 1)));
  return paths;
}

}  // namespace

uint32_t DiskSet::listed_disks() const {
  return static_cast<uint32_t>(std::ranges::count_if(disks, &Disk::is_listed));
}

std::string disk_name(uint32_t number) { return fmt::format("disk{}", number); }

Result<DiskLabel> load_disk_label(const std::string& dir) {
  const std::string path = dir + kDiskSetFile;
  const Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (file.value < 0 && errno == ENOENT) return fail(ErrorCode::kNotFound, path + " is missing");
  if (file.value < 0) return file_error("read", path);
  const Json json = parse_json(read_up_to(file.value, kDiskLabelBytesMax));
  if (number_of(json, "format") > kDiskLabelFormat)
    return fail(ErrorCode::kCorrupt, path + " was written by a later release; upgrade Covey");
  DiskLabel label{.set = {.id = text_of(json, "id"),
                          .generation = number_of(json, "generation"),
                          .is_created = flag_of(json, "created"),
                          .zone = text_of(json, "zone"),
                          .first_port = static_cast<uint16_t>(number_of(json, "first_port")),
                          .settings = text_of(json, "settings"),
                          .root_key = text_of(json, "root_key")},
                  .number = static_cast<uint32_t>(number_of(json, "number"))};
  for (const Json& disk : part_of(json, "disks"))
    label.set.disks.push_back({{text_of(disk, "path"), text_of(disk, "mount_point"),
                                text_of(disk, "path_in_file_system")},
                               flag_of(disk, "listed")});
  const size_t disks = label.set.disks.size();
  if (label.set.id.empty() || label.number == 0 || label.number > disks || disks > kSetDisksMax)
    return fail(ErrorCode::kCorrupt,
                path + " is damaged; copy it from another disk and correct its \"number\"");
  return label;
}

Status save_disk_label(const std::string& dir, const DiskLabel& label) {
  const DiskSet& set = label.set;
  Json disks = Json::array();
  for (const DiskSet::Disk& disk : set.disks)
    disks.push_back({{"path", disk.place.path},
                     {"mount_point", disk.place.mount_point},
                     {"path_in_file_system", disk.place.path_in_file_system},
                     {"listed", disk.is_listed}});
  const Json json = {{"format", kDiskLabelFormat},
                     {"number", label.number},
                     {"id", set.id},
                     {"generation", set.generation},
                     {"created", set.is_created},
                     {"zone", set.zone},
                     {"first_port", set.first_port},
                     {"disks", disks},
                     {"root_key", set.root_key},
                     {"settings", set.settings}};
  return replace_private(dir + kDiskSetFile, dump(json) + "\n");
}

Status apply_disk_label(const DiskLabel& label, Config& config) {
  const std::string dir = config.file.substr(0, config.file.rfind('/') + 1);
  if (config.meta_dir != dir + "meta" || config.data_dirs != std::vector{dir + "data"} ||
      config.secret_file != dir + "secret" || config.role != NodeRole::kData)
    return fail(ErrorCode::kInvalid,
                config.file +
                    ": `meta_dir`, `data_dirs`, `secret_file` and `role` must keep their defaults "
                    "in a store with several disks");
  if (const Status assigned = assign_disk_ports(label, config); !assigned)
    return fail(ErrorCode::kInvalid, config.file + ": " + assigned.error().message);
  config.is_disk_of_set = true;
  config.name = disk_name(label.number);
  if (config.zone == Config().zone) config.zone = label.set.zone;
  config.broadcast = false;
  config.auto_layout = true;
  const uint32_t disks = std::max(label.set.listed_disks(), 1U);
  config.memory_cap_bytes = std::max(config.memory_cap_bytes / disks, kMemoryCapBytesMin);
  config.gateway_loops /= disks;
  // Two processes must not rotate the same file.
  if (!config.access_log_file.empty() && config.access_log_file != "stderr" &&
      !config.access_log_file.starts_with("/dev/"))
    config.access_log_file += "." + config.name;
  return {};
}

Result<std::vector<std::string>> expand_ranges(std::vector<std::string> paths) {
  for (size_t i = 0; i < paths.size() && paths.size() <= kSetDisksMax;) {
    TRY(const std::vector<std::string> expanded, expand_first_range(paths[i]));
    if (expanded.empty()) {
      ++i;
      continue;
    }
    paths.insert(paths.erase(paths.begin() + static_cast<ptrdiff_t>(i)), expanded.begin(),
                 expanded.end());
  }
  if (paths.size() <= kSetDisksMax) return paths;
  return fail(ErrorCode::kInvalid, fmt::format("specify at most {} directories", kSetDisksMax));
}

}  // namespace covey
