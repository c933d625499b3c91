// serve: runs a node. With a folder it also sets the node up, from options and the environment.
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "box/admin_socket.h"
#include "box/disk_survey.h"
#include "cli/commands.h"
#include "cli/minio_settings.h"
#include "cli/print.h"
#include "cli/serve_disks.h"
#include "peer/identity/private_file.h"
#include "peer/identity/sealed_secrets.h"
#include "peer/identity/secrets.h"
#include "s3gw/ops/names.h"

namespace covey {
namespace {

constexpr int kSharedSecretWaitS = 120;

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
  if (const Status usable = refuse_minio_data(folder); !usable)
    return usage_error(usable.error().message);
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
  if (!options.as_minio || options.is_disk_set) return {};
  // Scripts for MinIO make a bucket with mkdir. In an existing store, other folders may be Covey's.
  const std::string& top = options.folders.front();
  const bool is_new = !is_there(top + "/covey.toml") && !is_there(top + "/meta");
  for (const std::filesystem::path& entry : entries_of(top))
    if (valid_bucket_name(entry.filename().string()) &&
        (is_new ? is_there(entry / ".") : is_empty_folder(entry)))
      buckets.push_back(entry.filename());
  return {};
}

Result<std::vector<std::string>> expand_folders(const std::vector<std::string>& given) {
  for (const std::string& folder : given)
    if (folder.empty() || folder.contains("://"))
      return usage_error(
          "specify directories on this machine, as in `covey server /data{1...4}`. To use several "
          "machines, see COVEY_PEERS in docs/operate/one-command.md");
  Result<std::vector<std::string>> folders = expand_ranges(given);
  if (!folders) return usage_error(folders.error().message);
  return folders;
}

Exit serve_folder(const Cli& cli, ServeOptions options, ServeNode serve) {
  TRY(ServeEnvironment from, read_serve_environment(options.as_minio));
  const auto has_store = [](const std::string& dir) { return may_exist(dir + "/covey.toml"); };
  // As in MinIO, the variable overrides the command line. But an existing store is never abandoned.
  if (!from.volumes.empty() &&
      std::ranges::none_of(expand_ranges(options.folders).value_or(options.folders), has_store))
    options.folders = from.volumes;
  if (options.folders.empty())
    return usage_error("specify a directory, as in `covey server /data`, or set MINIO_VOLUMES");
  TRY(options.folders, expand_folders(options.folders));
  const std::string& folder = options.folders.front();
  options.is_disk_set = options.folders.size() > 1 || is_there(folder + kDiskSetFile);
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
  if (options.is_disk_set) return serve_disks(options, from, serve);
  std::optional<OutputAside> story(std::in_place, cli.json);
  const Places places = places_for(cli, {.dir = folder});
  const Cli here{places.config};
  TRY_STATUS(is_there(places.config) ? update_folder(options, from, here)
                                     : set_up_folder(options, from, places));
  if (from.settings_text) {
    TRY(const std::string before, read_settings(places.config));
    TRY(const std::string text, given_settings_text(options, from, before));
    TRY_STATUS(text == before ? Status() : replace_private(places.config, text));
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
  if (config.is_disk_of_set)
    return usage_error(config.file +
                       " belongs to a store with several disks; start it with all of its "
                       "directories, as in `covey serve /data{1...4}`");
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
                   "a directory for configuration and data, initialized on first start; or one on "
                   "each of several disks, as in /data{1...4}");
    if (as_minio)
      command
          .option("-C,--config-dir", options.config_dir,
                  "like --certs-dir, but also searches the certs subdirectory")
          .option("-q,--quiet,--anonymous,--compat,--no-compat", root.arguments<bool>(),
                  "ignored; accepted for MinIO compatibility");
  }
}

}  // namespace covey
