#include "cli/serve_disks.h"

#include <fmt/format.h>

#include <filesystem>

#include "base/core/log.h"
#include "box/disk_supervisor.h"

namespace covey {
namespace {

static_assert(kExitNoRestart == kExitClone);

Result<std::vector<std::string>> distinct_directories(const std::vector<std::string>& given) {
  namespace fs = std::filesystem;
  std::vector<std::string> dirs, resolved;
  for (const std::string& one : given) {
    std::error_code error;
    const fs::path dir = (fs::absolute(one, error) / "").lexically_normal().parent_path();
    const fs::path real = fs::weakly_canonical(dir, error);
    const std::string prefix = (error ? dir : real) / "";
    for (size_t i = 0; i < dirs.size(); ++i)
      if (prefix.starts_with(resolved[i]) || resolved[i].starts_with(prefix))
        return usage_error(
            fmt::format("{} and {} overlap; specify one directory on each disk", given[i], one));
    dirs.push_back(dir);
    resolved.push_back(prefix);
  }
  return dirs;
}

Result<std::string> disk_set_settings(const ServeOptions& options, const ServeEnvironment& from,
                                      const std::string& file, std::optional<std::string> text) {
  if (from.settings_text) return given_settings_text(options, from, text.value_or(""));
  Config config;
  std::vector<SettingValue> settings;
  if (text) {
    TRY(config, parse_existing_config(*text, file));
  } else {
    settings = new_store_settings(options);
    if (!from.first_start.zone.empty())
      settings.emplace_back("zone", toml_text(from.first_start.zone));
  }
  TRY(const std::vector<SettingValue> wanted, wanted_settings(options, from, config));
  settings.insert(settings.end(), wanted.begin(), wanted.end());
  TRY(const std::string changed, with_settings(text.value_or(config_template()), file, settings));
  TRY(const Config after, parse_existing_config(changed, file));
  TRY_STATUS(refuse_new_mistakes(config, after));
  return text && changed_settings(config, after).empty() ? *text : changed;
}

}  // namespace

Exit serve_disks(const ServeOptions& options, const ServeEnvironment& from, ServeNode serve) {
  if (from.bootstrap.joins || !from.bootstrap.shared_secret.empty())
    return usage_error(
        "several directories cannot be combined with COVEY_SEEDS, COVEY_PEERS or "
        "COVEY_CLUSTER_SECRET; give a node of a cluster one directory, and list its other disks "
        "under data_dirs");
  TRY(std::vector<std::string> dirs, distinct_directories(options.folders));
  log_to_stderr();
  DiskStore store(std::move(dirs));
  const Result<Config> config =
      store.open(std::bind_front(disk_set_settings, std::cref(options), std::cref(from)));
  if (config.is(ErrorCode::kInvalid)) return usage_error(config.error().message);
  if (!config) return std::unexpected(config.error());
  set_log_level(config->log_level);
  TRY_STATUS(supervise_disks(store, *config, from.bootstrap, serve));
  return kExitOk;
}

}  // namespace covey
