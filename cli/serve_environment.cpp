#include "cli/serve_environment.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <set>

#include "base/core/text.h"
#include "base/os/interfaces.h"
#include "base/os/saved_text.h"
#include "store/objects/users/key_users.h"

namespace covey {
namespace {

constexpr size_t kKeyFileBytesMax = 4096;

// It notes which names were asked for.
class Variables {
 public:
  // The first that is set and not empty.
  std::string get(std::initializer_list<std::string> names) {
    asked_.insert(names);
    for (const std::string& name : names)
      if (const char* value = std::getenv(name.c_str()); value != nullptr && *value != 0)
        return value;
    return {};
  }

  // The same, but NAME_FILE names a file with the value, and counts before NAME.
  Result<std::string> secret(std::initializer_list<std::string> names) {
    for (const std::string& name : names) asked_.insert({name, name + "_FILE"});
    for (const std::string& name : names) {
      std::filesystem::path file = get({name + "_FILE"});
      if (file.empty() && get({name}).empty()) continue;
      if (file.empty()) return get({name});
      // MinIO takes a bare name for one of Docker's secrets.
      if (::access(file.c_str(), F_OK) != 0 && !file.has_parent_path())
        file = "/run/secrets" / file;
      const Result<std::string> text = read_saved_text(file, kKeyFileBytesMax);
      if (!text) return usage_error(name + "_FILE: " + text.error().message);
      if (trim_blanks(*text).empty())
        return usage_error(name + "_FILE: " + file.string() + " is empty");
      return std::string(trim_blanks(*text));
    }
    return std::string();
  }

  std::vector<std::string> list(const std::string& name) {
    std::string text = get({name});
    std::ranges::replace(text, ' ', ',');
    std::vector<std::string> items;
    for (std::string_view rest = text; !rest.empty();)
      if (const std::string_view item = take_item(rest, ','); !item.empty())
        items.emplace_back(item);
    return items;
  }

  std::vector<std::string> unused_of_minio() const {
    std::vector<std::string> names;
    for (char** entry = environ; *entry != nullptr; ++entry) {
      std::string_view rest = *entry;
      const std::string name(take_item(rest, '='));
      if (name.starts_with("MINIO_") && !asked_.contains(name)) names.push_back(name);
    }
    return names;
  }

 private:
  std::set<std::string> asked_;
};

Status read_root_key(Variables& variables, Bootstrap& root) {
  TRY(root.access_key,
      variables.secret({"COVEY_ACCESS_KEY", "MINIO_ROOT_USER", "MINIO_ACCESS_KEY"}));
  TRY(root.secret_key,
      variables.secret({"COVEY_SECRET_KEY", "MINIO_ROOT_PASSWORD", "MINIO_SECRET_KEY"}));
  if (root.access_key.empty()) {
    if (!root.secret_key.empty())
      fmt::print(stderr,
                 "! the secret key is not used without COVEY_ACCESS_KEY or MINIO_ROOT_USER\n");
    return {};
  }
  if (root.secret_key.empty())
    return usage_error(
        "the access key needs its secret: set COVEY_SECRET_KEY or MINIO_ROOT_PASSWORD");
  const Status good = check_access_key(root.access_key, root.secret_key);
  if (good || root.joins) return {};
  return usage_error("the root key cannot be used: " + good.error().message);
}

// COVEY_PEERS has the host names of all nodes, and is the same on each. The first one founds the
// cluster. A node that is not listed could have a cluster of which the first one cannot ask.
Status take_peers(const std::vector<std::string>& hosts, ServeEnvironment& all) {
  if (all.bootstrap.joins || all.bootstrap.shared_secret.empty())
    return usage_error(
        "COVEY_PEERS needs COVEY_CLUSTER_SECRET, and takes the place of COVEY_SEEDS");
  SetupOptions& node = all.first_start;
  auto name_of = [](const std::string& host) { return host.substr(0, host.find('.')); };
  if (node.name.empty()) node.name = name_of(host_name());
  const auto own = std::ranges::find(hosts, node.name, name_of);
  if (own == hosts.end())
    return usage_error(fmt::format(
        "COVEY_PEERS does not list this node, {}. On Kubernetes, raise the chart's `replicas` "
        "instead of scaling the StatefulSet",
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

}  // namespace

Result<ServeEnvironment> read_serve_environment() {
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
  if (const char* text = std::getenv("COVEY_SETTINGS")) all.settings_text = text;
  all.bootstrap.buckets = variables.list("COVEY_BUCKET");
  TRY_STATUS(read_root_key(variables, all.bootstrap));
  all.address = variables.get({"MINIO_ADDRESS"});
  all.console_address = variables.get({"MINIO_CONSOLE_ADDRESS"});
  if (lower(variables.get({"MINIO_BROWSER"})) == "off") all.console_address = "off";
  const std::string region =
      variables.get({"MINIO_SITE_REGION", "MINIO_REGION", "MINIO_REGION_NAME"});
  if (!region.empty()) all.settings.emplace_back("region", toml_text(region));
  const std::vector<std::string> domains = variables.list("MINIO_DOMAIN");
  if (!domains.empty()) all.settings.emplace_back("s3_domain", toml_text(domains.front()));
  if (domains.size() > 1) fmt::print(stderr, "! only the first name of MINIO_DOMAIN is used\n");
  if (const auto unused = variables.unused_of_minio(); !unused.empty())
    fmt::print(stderr, "! Covey does not use {}\n", joined(unused));
  return all;
}

std::vector<std::string> with_implied_command(std::vector<std::string> arguments) {
  if (arguments.empty()) return arguments;
  const std::string program = std::filesystem::path(arguments.front()).filename();
  arguments.erase(arguments.begin());
  if (program == "docker-entrypoint.sh" && !arguments.empty() && arguments.front() == "minio")
    arguments.erase(arguments.begin());
  if (program == "server") arguments.insert(arguments.begin(), program);
  if (program != "covey-start") return arguments;
  const std::string folder = Variables().get({"COVEY_DATA"});
  return {"serve", folder.empty() ? "/data" : folder};
}

}  // namespace covey
