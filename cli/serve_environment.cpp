#include "cli/serve_environment.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "base/core/text.h"
#include "base/os/interfaces.h"
#include "base/os/saved_text.h"
#include "cli/minio_settings.h"
#include "store/objects/users/key_users.h"

namespace covey {
namespace {

Status read_root_key(Variables& variables, Bootstrap& root) {
  root.access_key = variables.get({"COVEY_ACCESS_KEY", "MINIO_ROOT_USER", "MINIO_ACCESS_KEY"});
  root.secret_key = variables.get({"COVEY_SECRET_KEY", "MINIO_ROOT_PASSWORD", "MINIO_SECRET_KEY"});
  if (root.access_key.empty()) {
    if (!root.secret_key.empty())
      fmt::print(stderr,
                 "! the secret key is ignored because neither COVEY_ACCESS_KEY nor MINIO_ROOT_USER "
                 "is set\n");
    return {};
  }
  if (root.secret_key.empty())
    return usage_error(
        "the access key requires a secret key; set COVEY_SECRET_KEY or MINIO_ROOT_PASSWORD");
  if (root.access_key.size() < 3)
    fmt::print(stderr, "! mc rejects access keys shorter than 3 characters\n");
  const Status good = check_access_key(root.access_key, root.secret_key);
  if (good || root.joins) return {};
  return usage_error("invalid root key: " + good.error().message);
}

// COVEY_PEERS has the host names of all nodes, and is the same on each. The first one founds the
// cluster. A node that is not listed could have a cluster of which the first one cannot ask.
Status take_peers(const std::vector<std::string>& hosts, ServeEnvironment& all) {
  if (all.bootstrap.joins || all.bootstrap.shared_secret.empty())
    return usage_error(
        "COVEY_PEERS requires COVEY_CLUSTER_SECRET and cannot be used with COVEY_SEEDS");
  SetupOptions& node = all.first_start;
  auto name_of = [](const std::string& host) { return host.substr(0, host.find('.')); };
  if (node.name.empty()) node.name = name_of(host_name());
  const auto own = std::ranges::find(hosts, node.name, name_of);
  if (own == hosts.end())
    return usage_error(
        fmt::format("COVEY_PEERS does not list this node ({}). On Kubernetes, increase the chart's "
                    "`replicas` instead of scaling the StatefulSet",
                    node.name));
  all.has_peers = true, all.bootstrap.joins = own != hosts.begin();
  for (const std::string& host : hosts) {
    if (host == *own) continue;
    node.seeds.push_back(host + ":3901");
    if (!all.bootstrap.joins) all.bootstrap.founding_peers.push_back(name_of(host));
  }
  // By its name a node keeps its address, and one that has lost its disk gets its place back at
  // once.
  all.settings = {{"name", toml_text(node.name)},
                  {"advertise", toml_text(*own)},
                  {"seeds", toml_list(node.seeds)},
                  {"broadcast", "false"}};
  if (!node.zone.empty()) all.settings.emplace_back("zone", toml_text(node.zone));
  return {};
}

// MinIO also takes options before its command, as in `minio --quiet server`.
void move_server_to_front(std::vector<std::string>& arguments) {
  for (auto word = arguments.begin(); word != arguments.end(); ++word) {
    if (*word == "server") std::rotate(arguments.begin(), word, word + 1);
    if (!arguments.front().starts_with('-') || !word->starts_with('-')) return;
    const bool takes_value = has_word("-S --certs-dir -C --config-dir --config", *word);
    if (takes_value && ++word == arguments.end()) return;
  }
}

}  // namespace

Result<ServeEnvironment> read_serve_environment(bool as_minio) {
  Variables variables;
  ServeEnvironment all;
  all.first_start.name = variables.get({"COVEY_NAME"});
  all.first_start.zone = variables.get({"COVEY_ZONE"});
  all.first_start.seeds = variables.list("COVEY_SEEDS");
  all.bootstrap.shared_secret = variables.get({"COVEY_CLUSTER_SECRET"});
  all.bootstrap.joins = !all.first_start.seeds.empty();
  if (const auto hosts = variables.list("COVEY_PEERS"); !hosts.empty()) {
    TRY_STATUS(take_peers(hosts, all));
  }
  if (const char* text = std::getenv("COVEY_SETTINGS")) all.settings_text = decode_saved_text(text);
  all.bootstrap.buckets = variables.list("COVEY_BUCKET");
  // MinIO does not take these two from its file of variables.
  all.address = variables.get({"MINIO_ADDRESS"});
  all.console_address = variables.get({"MINIO_CONSOLE_ADDRESS"});
  TRY_STATUS(variables.load_secret("COVEY_ACCESS_KEY", "COVEY_ACCESS_KEY_FILE"));
  TRY_STATUS(variables.load_secret("COVEY_SECRET_KEY", "COVEY_SECRET_KEY_FILE"));
  TRY_STATUS(load_minio_files(variables, as_minio));
  TRY_STATUS(refuse_minio_restrictions(variables));
  TRY_STATUS(read_root_key(variables, all.bootstrap));
  if (is_minio_off(variables.get({"MINIO_BROWSER"}))) all.console_address = "off";
  const std::string region =
      variables.get({"MINIO_SITE_REGION", "MINIO_REGION", "MINIO_REGION_NAME"});
  if (!region.empty()) all.settings.emplace_back("region", toml_text(region));
  const std::vector<std::string> domains = variables.list("MINIO_DOMAIN");
  if (!domains.empty()) all.settings.emplace_back("s3_domain", toml_text(domains.front()));
  if (domains.size() > 1) fmt::print(stderr, "! only the first domain in MINIO_DOMAIN is used\n");
  if (const auto origins = variables.list("MINIO_API_CORS_ALLOW_ORIGIN"); !origins.empty())
    all.settings.emplace_back("cors_origins", toml_list(origins));
  if (as_minio) all.volumes = variables.list("MINIO_VOLUMES");
  if (const auto unused = variables.unused("MINIO_"); !unused.empty())
    fmt::print(stderr, "! Covey ignores {}\n", joined(unused));
  return all;
}

std::vector<std::string> with_implied_command(std::vector<std::string> arguments) {
  if (arguments.empty()) return arguments;
  const std::string program = std::filesystem::path(arguments.front()).filename();
  arguments.erase(arguments.begin());
  if (program == "docker-entrypoint.sh" && !arguments.empty() && arguments.front() == "minio")
    arguments.erase(arguments.begin());
  if (program == "server") arguments.insert(arguments.begin(), program);
  move_server_to_front(arguments);
  if (program != "covey-start") return arguments;
  const std::string folder = Variables().get({"COVEY_DATA"});
  return {"serve", folder.empty() ? "/data" : folder};
}

}  // namespace covey
