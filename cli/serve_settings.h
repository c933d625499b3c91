// The settings that `covey serve DIR` derives from its options and its environment.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "cli/client.h"
#include "cli/serve_environment.h"

namespace covey {

struct ServeOptions {
  std::vector<std::string> folders, buckets;
  std::string address, console_address, certs_dir, config_dir, cluster_file;
  bool as_minio = false;
  bool is_disk_set = false;
};

bool is_there(const std::filesystem::path& path);
// Sorted.
std::vector<std::filesystem::path> entries_of(const std::filesystem::path& folder);

// Nodes that join by invitation get these through inherited_settings().
std::vector<SettingValue> new_store_settings(const ServeOptions& options);
// What the options and the environment ask for at this start.
Result<std::vector<SettingValue>> wanted_settings(const ServeOptions& options,
                                                  const ServeEnvironment& from,
                                                  const Config& config);
// The text that replaces `before` at each start with COVEY_SETTINGS, so that a setting disappears
// when it is removed from the variable. It includes wanted_settings().
Result<std::string> given_settings_text(const ServeOptions& options, const ServeEnvironment& from,
                                        const std::string& before);

}  // namespace covey
