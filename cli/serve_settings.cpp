#include "cli/serve_settings.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>

#include "cli/minio_settings.h"
#include "cli/serve_addresses.h"
#include "cluster/members/member_file.h"

namespace covey {
namespace {

// MinIO selects among the certificates in subdirectories by host name, and trusts those in CAs.
void warn_of_unused_certificates(const std::filesystem::path& certs) {
  for (const std::filesystem::path& entry : entries_of(certs)) {
    const std::string name = entry.filename();
    if (name.starts_with("..")) continue;  // Kubernetes keeps the mounted files themselves there
    if (name == "CAs" && !entries_of(entry).empty())
      fmt::print(stderr,
                 "! the certificates in {} are not trusted. Pass them with --ca to the commands "
                 "that connect to other servers, or set SSL_CERT_FILE\n",
                 entry.string());
    else if (is_there(entry / "public.crt"))
      fmt::print(stderr,
                 "! the certificate in {} is ignored because Covey uses one certificate for all "
                 "host names; list all names in {}\n",
                 entry.string(), (certs / "public.crt").string());
  }
}

Status add_tls_settings(const ServeOptions& options, const Config& config,
                        std::vector<SettingValue>& settings) {
  std::string folder = options.certs_dir;
  // MinIO of 2025 looks in --config-dir itself, and that of 2023 in its subfolder.
  for (const std::string& place : {options.config_dir, options.config_dir + "/certs"})
    if (folder.empty() && !options.config_dir.empty() && may_exist(place + "/public.crt"))
      folder = place;
  if (folder.empty() && options.as_minio && config.tls_certificate.empty())
    folder = default_minio_certs();
  if (folder.empty()) return {};
  const std::filesystem::path certs = std::filesystem::absolute(folder);
  warn_of_unused_certificates(certs);
  if (!may_exist(certs / "public.crt")) {
    fmt::print(stderr, "! {} contains no public.crt; the TLS settings are unchanged\n", folder);
    return {};
  }
  for (const auto& [setting, name] :
       {std::pair("tls_certificate", "public.crt"), std::pair("tls_key", "private.key")}) {
    const std::string file = certs / name;
    if (::access(file.c_str(), R_OK) != 0)
      return usage_error(
          fmt::format("cannot read {}: {}. HTTPS requires this file; make it readable by user {}, "
                      "or specify another directory with --certs-dir",
                      file, std::strerror(errno), ::geteuid()));
    settings.emplace_back(setting, toml_text(file));
  }
  return {};
}

}  // namespace

bool is_there(const std::filesystem::path& path) { return ::access(path.c_str(), F_OK) == 0; }

std::vector<std::filesystem::path> entries_of(const std::filesystem::path& folder) {
  std::vector<std::filesystem::path> entries;
  std::error_code error;
  for (std::filesystem::directory_iterator at(folder, error), end; at != end; at.increment(error))
    entries.push_back(at->path());
  std::ranges::sort(entries);
  return entries;
}

std::vector<SettingValue> new_store_settings(const ServeOptions& options) {
  if (!options.as_minio) return {{"any_region", "true"}};
  return {{"any_region", "true"},
          {"ignore_acls", "true"},
          {"any_role", "true"},
          {"cors_origins", toml_list({"*"})}};
}

Result<std::vector<SettingValue>> wanted_settings(const ServeOptions& options,
                                                  const ServeEnvironment& from,
                                                  const Config& config) {
  ServeAddresses given{options.address, options.console_address, config.file.empty()};
  if (given.s3.empty()) given.s3 = from.address;
  if (given.s3.empty() && options.as_minio && given.is_new) given.s3 = ":9000";
  if (given.console.empty() || from.console_address == "off") given.console = from.console_address;
  given.clustered = options.is_disk_set || from.bootstrap.joins ||
                    !from.bootstrap.shared_secret.empty() || !config.seeds.empty();
  if (!given.is_new) {
    const auto members = load_members(config.member_file());
    given.clustered |= !members || members->size() > 1;
  }
  TRY(std::vector<SettingValue> settings, address_settings(config, given));
  settings.insert(settings.end(), from.settings.begin(), from.settings.end());
  TRY_STATUS(add_tls_settings(options, config, settings));
  return settings;
}

Result<std::string> given_settings_text(const ServeOptions& options, const ServeEnvironment& from,
                                        const std::string& before) {
  Result<Config> given = parse_config(*from.settings_text, "COVEY_SETTINGS");
  if (!given) return usage_error(given.error().message);
  given->file.clear();  // as for a new store
  TRY(std::vector<SettingValue> settings, wanted_settings(options, from, *given));
  std::vector<SettingValue> defaults = new_store_settings(options);
  // A store keeps the defaults that it was created with, and gains none but any_region.
  const std::vector<SettingValue> had = read_inherited_settings(before);
  std::erase_if(defaults, [&had](const SettingValue& one) {
    return one.first != "any_region" && std::ranges::count(had, one) == 0;
  });
  defaults = unset_in(*from.settings_text, defaults);
  settings.insert(settings.begin(), defaults.begin(), defaults.end());
  const SetupOptions& node = from.first_start;
  if (!node.name.empty()) settings.emplace_back("name", toml_text(node.name));
  if (!node.zone.empty()) settings.emplace_back("zone", toml_text(node.zone));
  if (!node.seeds.empty()) settings.emplace_back("seeds", toml_list(node.seeds));
  const auto text = with_settings(*from.settings_text + "\n", "COVEY_SETTINGS", settings);
  if (!text) return usage_error(text.error().message);
  return *text;
}

}  // namespace covey
