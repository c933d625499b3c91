// serve: runs a node. With a folder it also sets the node up, from options and the environment.
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <filesystem>

#include "box/admin_socket.h"
#include "cli/commands.h"
#include "cli/minio_settings.h"
#include "cli/print.h"
#include "cli/serve_addresses.h"
#include "cli/serve_environment.h"
#include "cluster/members/member_file.h"
#include "peer/identity/private_file.h"
#include "peer/identity/sealed_secrets.h"
#include "peer/identity/secrets.h"
#include "s3gw/ops/names.h"

namespace covey {
namespace {

constexpr int kSharedSecretWaitS = 120;

struct ServeOptions {
  std::vector<std::string> folders, buckets;
  std::string address, console_address, certs_dir, config_dir, cluster_file;
  bool as_minio = false;
};

bool is_there(const std::filesystem::path& path) { return ::access(path.c_str(), F_OK) == 0; }

std::vector<std::filesystem::path> entries_of(const std::filesystem::path& folder) {
  std::vector<std::filesystem::path> entries;
  std::error_code error;
  for (std::filesystem::directory_iterator at(folder, error), end; at != end; at.increment(error))
    entries.push_back(at->path());
  std::ranges::sort(entries);
  return entries;
}

// Whether it has only subfolders and hidden files, such as .gitkeep.
bool is_empty_folder(const std::filesystem::path& path) {
  constexpr int kEntriesMax = 1000;
  std::error_code error;
  std::filesystem::recursive_directory_iterator at(path, error), end;
  for (int seen = 0; at != end; at.increment(error)) {
    const bool is_hidden = at->path().filename().string().starts_with('.');
    if (++seen > kEntriesMax || (!is_hidden && !at->is_directory(error))) return false;
  }
  return !error;
}

Status check_new_folder(const std::string& folder) {
  if (is_there(folder + "/.minio.sys"))
    return usage_error(folder +
                       " contains MinIO data, which Covey cannot read. Nothing was changed. Start "
                       "Covey in an empty directory while MinIO is running, then migrate the data "
                       "with `covey import` (see docs/guide/migration.md)");
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  if (error)
    return fail(ErrorCode::kIo, fmt::format("cannot create {}: {}", folder, error.message()));
  if (::access(folder.c_str(), W_OK) != 0)
    return fail(ErrorCode::kDenied, fmt::format("cannot write to {}; change its owner to {}:{}",
                                                folder, ::geteuid(), ::getegid()));
  auto is_foreign = [](const std::filesystem::path& entry) {
    return !is_empty_folder(entry) && entry.filename() != "secret" &&
           entry.filename() != "lost+found";
  };
  if (std::ranges::any_of(entries_of(folder), is_foreign))
    fmt::print(stderr,
               "! existing files in {} are left in place but are not served as objects; use `covey "
               "import` to import a directory\n",
               folder);
  return {};
}

bool is_secret_text(std::string_view text) { return is_sealed(text) || parse_secrets(text); }

Status copy_shared_secret(const std::string& shared, const std::string& copy) {
  // Others may read a mounted secret, so read_private() would refuse it.
  TRY(const std::string text, read_settings(shared));
  if (is_secret_text(text)) return replace_private(copy, text);
  return usage_error(shared +
                     " (COVEY_CLUSTER_SECRET) must contain 64 hexadecimal digits. Use the output "
                     "of `covey secret show`, or of `openssl rand -hex 32` for a new cluster");
}

// Earlier releases copied an invalid secret, too. Such a node has never started.
Status repair_secret_copy(const std::string& shared, const Config& config) {
  if (shared.empty() || is_there(config.identity_file())) return {};
  const Result<std::string> copy = read_settings(config.secret_file);
  return !copy || is_secret_text(*copy) ? Status() : copy_shared_secret(shared, config.secret_file);
}

// The first node of a cluster writes its secret to the shared file, and the others wait for that.
Status take_shared_secret(const ServeEnvironment& from, const Places& places) {
  const std::string& shared = from.bootstrap.shared_secret;
  if (from.bootstrap.joins && shared.empty())
    return usage_error(
        "COVEY_SEEDS requires COVEY_CLUSTER_SECRET, the path of the cluster secret file");
  // This fails on a read-only mount, where the secret is provided from outside.
  if (from.has_peers && !from.bootstrap.joins && !is_there(shared) && !is_there(places.secret))
    (void)save_secret(shared, ClusterSecret::random());
  for (int waited = 0; !shared.empty() && !is_there(places.secret); ++waited) {
    if (!read_settings(shared).value_or("").empty())
      return copy_shared_secret(shared, places.secret);
    if (!from.bootstrap.joins && !from.has_peers) break;
    if (waited == 0) fmt::print(stderr, "waiting for the cluster secret to appear in {}\n", shared);
    if (waited == kSharedSecretWaitS)
      return fail(ErrorCode::kTimeout,
                  "timed out waiting for the cluster secret in " + shared +
                      "; check that the first node is running with the same COVEY_CLUSTER_SECRET");
    ::sleep(1);
  }
  return {};
}

Status share_secret(const std::string& shared, const Places& places) {
  if (shared.empty() || !read_settings(shared).value_or("").empty()) return {};
  TRY(const std::string text, read_private(places.secret));
  return replace_private(shared, text);
}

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

// Nodes that join by invitation get these through inherited_settings().
std::vector<SettingValue> new_store_settings(const ServeOptions& options) {
  if (!options.as_minio) return {{"any_region", "true"}};
  return {{"any_region", "true"},
          {"ignore_acls", "true"},
          {"any_role", "true"},
          {"cors_origins", toml_list({"*"})}};
}

// What the options and the environment ask for at this start.
Result<std::vector<SettingValue>> wanted_settings(const ServeOptions& options,
                                                  const ServeEnvironment& from,
                                                  const Config& config) {
  ServeAddresses given{options.address, options.console_address, config.file.empty()};
  if (given.s3.empty()) given.s3 = from.address;
  if (given.s3.empty() && options.as_minio && given.is_new) given.s3 = ":9000";
  if (given.console.empty() || from.console_address == "off") given.console = from.console_address;
  given.clustered =
      from.bootstrap.joins || !from.bootstrap.shared_secret.empty() || !config.seeds.empty();
  if (!given.is_new) {
    const auto members = load_members(config.member_file());
    given.clustered |= !members || members->size() > 1;
  }
  TRY(std::vector<SettingValue> settings, address_settings(config, given));
  settings.insert(settings.end(), from.settings.begin(), from.settings.end());
  TRY_STATUS(add_tls_settings(options, config, settings));
  return settings;
}

// With COVEY_SETTINGS the file is written anew at each start, so that a setting goes when it is
// taken out of the variable. What options and other variables ask for is added.
Status write_given_settings(const ServeOptions& options, const ServeEnvironment& from,
                            const Places& places) {
  Result<Config> given = parse_config(*from.settings_text, "COVEY_SETTINGS");
  if (!given) return usage_error(given.error().message);
  given->file.clear();  // as for a new store
  TRY(std::vector<SettingValue> settings, wanted_settings(options, from, *given));
  TRY(const std::string before, read_settings(places.config));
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
  if (before == *text) return {};
  return replace_private(places.config, *text);
}

Status set_up_folder(const ServeOptions& options, const ServeEnvironment& from,
                     const Places& places) {
  SetupOptions setup = from.first_start;
  setup.settings = new_store_settings(options);
  TRY(const std::vector<SettingValue> wanted, wanted_settings(options, from, Config()));
  setup.settings.insert(setup.settings.end(), wanted.begin(), wanted.end());
  TRY_STATUS(check_new_folder(options.folders.front()));
  TRY_STATUS(take_shared_secret(from, places));
  TRY_STATUS(write_setup(places, setup, nullptr));
  return share_secret(from.bootstrap.shared_secret, places);
}

Status update_folder(const ServeOptions& options, const ServeEnvironment& from, const Cli& cli) {
  TRY(const Config config, cli.config());
  if (is_there(find_admin_socket(config)) && ask_node(config, api::kGetBox))
    return fail(ErrorCode::kAlreadyExists, fmt::format("a node is already serving {} on {}",
                                                       options.folders.front(), config.listen_s3));
  if (from.settings_text) return {};
  TRY(const std::vector<SettingValue> settings, wanted_settings(options, from, config));
  TRY(const std::string text, read_settings(config.file));
  TRY(const std::string changed, with_settings(text, config.file, settings));
  const Result<Config> after = parse_existing_config(changed, config.file);
  if (!after) return usage_error(after.error().message);
  TRY_STATUS(refuse_new_mistakes(config, *after));
  if (changed_settings(config, *after).empty()) return {};
  return change_settings(config.file, settings);
}

Status add_buckets(const ServeOptions& options, ServeEnvironment& from) {
  Bootstrap& bootstrap = from.bootstrap;
  std::vector<std::string>& buckets = bootstrap.buckets;
  buckets.insert(buckets.end(), options.buckets.begin(), options.buckets.end());
  for (const std::string& name : buckets)
    if (!valid_bucket_name(name))
      return usage_error(toml_text(name) +
                         " is not a valid bucket name: use 3 to 63 characters from a-z, 0-9, '.' "
                         "and '-', beginning and ending with a letter or digit");
  if (bootstrap.joins && !from.has_peers && !options.buckets.empty())
    return usage_error(
        "--bucket cannot be used with COVEY_SEEDS; specify it on the first node of the cluster");
  if (!options.as_minio) return {};
  // Scripts for MinIO make a bucket with mkdir. In an existing store, other folders may be Covey's.
  const std::string& top = options.folders.front();
  const bool is_new = !is_there(top + "/covey.toml") && !is_there(top + "/meta");
  for (const std::filesystem::path& entry : entries_of(top))
    if (valid_bucket_name(entry.filename().string()) &&
        (is_new ? is_there(entry / ".") : is_empty_folder(entry)))
      buckets.push_back(entry.filename());
  return {};
}

Exit serve_folder(const Cli& cli, ServeOptions options, ServeNode serve) {
  TRY(ServeEnvironment from, read_serve_environment(options.as_minio));
  // As in MinIO, the variable overrides the command line. But an existing store is never abandoned.
  if (!from.volumes.empty() &&
      (options.folders.empty() || !may_exist(options.folders.front() + "/covey.toml")))
    options.folders = from.volumes;
  if (options.folders.empty())
    return usage_error("specify a directory, as in `covey server /data`, or set MINIO_VOLUMES");
  const std::string& folder = options.folders.front();
  if (options.folders.size() > 1 || folder.empty() || folder.find("://") != std::string::npos ||
      (folder.find('{') != std::string::npos && folder.find("...") != std::string::npos))
    return usage_error(
        "specify exactly one directory. You can list more disks under data_dirs in its covey.toml, "
        "but they add no redundancy: a single node loses the objects on a failed disk. For "
        "redundancy, use RAID or add nodes with `covey invite` or COVEY_SEEDS");
  if (!cli.config_file.empty())
    return usage_error("specify either a directory or --config, not both");
  from.bootstrap.as_minio = options.as_minio;
  from.bootstrap.minio_default = options.as_minio && from.bootstrap.secret_key.empty();
  if (from.bootstrap.minio_default && !options.config_dir.empty() &&
      may_exist(options.config_dir + "/config.json"))
    return usage_error(
        "Covey does not read config.json in --config-dir, which may contain the root key; set "
        "MINIO_ROOT_USER and MINIO_ROOT_PASSWORD");
  TRY_STATUS(add_buckets(options, from));
  // Peers have one command line, and the first of them acts on it.
  if (!from.has_peers || !from.bootstrap.joins) from.bootstrap.cluster_file = options.cluster_file;
  from.bootstrap.json = cli.json;
  std::optional<OutputAside> story(std::in_place, cli.json);
  const Places places = places_for(cli, {.dir = folder});
  const Cli here{places.config};
  TRY_STATUS(is_there(places.config) ? update_folder(options, from, here)
                                     : set_up_folder(options, from, places));
  if (from.settings_text) {
    TRY_STATUS(write_given_settings(options, from, places));
  }
  TRY(const Config config, here.config());
  TRY_STATUS(repair_secret_copy(from.bootstrap.shared_secret, config));
  if (options.as_minio && !config.ignore_acls)
    fmt::print(stderr,
               "! unlike in MinIO, ACLs such as public-read grant access; see ignore_acls in "
               "docs/reference/settings.md\n");
  story.reset();
  std::fflush(stdout);
  return serve(config, &from.bootstrap);
}

Exit run_serve(const Cli& cli, const ServeOptions& options, ServeNode serve) {
  if (options.as_minio || !options.folders.empty()) return serve_folder(cli, options, serve);
  if (!options.buckets.empty() || !options.address.empty() || !options.console_address.empty() ||
      !options.certs_dir.empty())
    return usage_error(
        "these options require a directory, as in `covey serve ./data --bucket photos`");
  TRY(const Config config, cli.config());
  const Bootstrap given{.joins = true, .cluster_file = options.cluster_file, .json = cli.json};
  return serve(config, given.json || !given.cluster_file.empty() ? &given : nullptr);
}

}  // namespace

void add_serve_commands(Command root, ServeNode serve_node) {
  auto& serve = root.arguments<ServeNode>() = serve_node;
  for (const bool as_minio : {false, true}) {
    auto& options = root.arguments<ServeOptions>();
    options.as_minio = as_minio;
    Command command =
        as_minio ? root.add("server", "serve a directory with MinIO's defaults, such as port 9000",
                            run_serve, options, serve)
                 : root.add("serve", "run the node in the foreground; logs go to standard error",
                            run_serve, options, serve);
    command
        .example(
            as_minio
                ? "MINIO_ROOT_USER=demo MINIO_ROOT_PASSWORD=... covey server /data "
                  "--console-address "
                  ":9001"
                : "COVEY_ACCESS_KEY=demo COVEY_SECRET_KEY=... covey serve ./data --bucket photos")
        .json("print the key and the addresses as JSON lines")
        .option("--apply", options.cluster_file, "apply this cluster file before serving S3")
        .repeatable("--bucket", options.buckets,
                    "create this bucket if it does not exist (repeatable)")
        .option("--address", options.address,
                "the S3 listen address, such as :9000 or 127.0.0.1:9000")
        .option("--console-address", options.console_address,
                "the console listen address, or `off`")
        .option("-S,--certs-dir", options.certs_dir,
                "a directory containing public.crt and private.key for HTTPS");
    command.option("folder", options.folders,
                   "a directory for configuration and data, initialized on first start");
    if (as_minio)
      command
          .option("-C,--config-dir", options.config_dir,
                  "like --certs-dir, but also searches the certs subdirectory")
          .option("-q,--quiet,--anonymous,--compat,--no-compat", root.arguments<bool>(),
                  "ignored; accepted for MinIO compatibility");
  }
}

}  // namespace covey
