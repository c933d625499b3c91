// init and prepare: a new covey.toml, the secret beside it, the folders it names.
#include <fcntl.h>
#include <unistd.h>
#include <algorithm>
#include <cstring>
#include <filesystem>

#include "box/diagnosis.h"
#include "box/folders.h"
#include "box/service.h"
#include "cli/commands.h"
#include "cli/print.h"
#include "cli/setup.h"
#include "doctor/disks.h"

namespace covey {
namespace {

constexpr int kStartPollMicros = 500'000, kStartPolls = 120;  // a minute

// " --config FILE" where the file would not be found without it.
std::string config_argument(const Places& places) {
  bool found_anyway = places.config == kServiceConfig || places.config == "./covey.toml";
  return found_anyway ? "" : " --config " + places.config;
}

Status write_new(const std::string& path, const std::string& text) {
  int fd = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
  if (fd < 0)
    return fail(errno == EEXIST ? ErrorCode::kAlreadyExists : ErrorCode::kIo,
                fmt::format("cannot create {}: {}", path, std::strerror(errno)));
  bool ok = ::write(fd, text.data(), text.size()) == static_cast<ssize_t>(text.size()) &&
            ::fsync(fd) == 0;
  ::close(fd);
  if (!ok) return fail(ErrorCode::kIo, "cannot write " + path);
  return {};
}

// The notes of prepare_folders(), and the disks that end the node when they are full.
void warn_of_folders(const Config& config, const std::vector<std::string>& prepared) {
  for (const std::string& note : prepared) fmt::print("! {}\n", note);
  Findings findings;
  Notes notes("disk", findings);
  full_disk_ends_node(config, notes);
  for (const Finding& one : findings) fmt::print("! {}\n  -> {}\n", one.what, one.mend);
}

// systemd reports only the start; an error of the node shows a moment later.
Exit wait_for_service(const Config& config) {
  for (int i = 0; i < kStartPolls; ++i) {
    ::usleep(kStartPollMicros);
    auto reply = ask_node(config, api::kGetBox);
    if (reply || refusal_status(reply.error()) != 0) {
      fmt::print("Covey is running as a service and will start at boot; see `covey status`\n");
      return kExitOk;
    }
    if (!service_runs()) return fail(reply.code(), reply.error().message);
  }
  return fail(ErrorCode::kTimeout,
              "the service was started but is not responding yet; see `covey status`");
}

Exit run_init(const Cli& cli, const SetupOptions& options, ServeNode serve) {
  Places places = places_for(cli, options);
  std::error_code error;
  if (std::filesystem::exists(places.config, error))
    return fail(
        ErrorCode::kAlreadyExists,
        places.config +
            " already exists; edit it, or choose another directory with --dir. To add this node to "
            "an existing cluster, run `covey invite` on a member and then `covey join TOKEN` here");
  // A new secret would not be that of the cluster to which the seeds belong.
  if (!options.seeds.empty() && !std::filesystem::exists(places.secret, error))
    return usage_error(
        "--seed requires the existing cluster's secret; run `covey invite` on one of the seed "
        "nodes and then `covey join TOKEN` here");
  TRY_STATUS(write_setup(places, options, nullptr));
  if (options.seeds.empty())
    fmt::print(
        "! back up the cluster secret to another machine or disk; objects cannot be read without "
        "it\n");
  if (options.serve) return serve_from(places, serve);
  std::string with = config_argument(places);
  fmt::print("next:\n  {}\n  covey{} key create --name me\n", first_start_command(places.config),
             with);
  return kExitOk;
}

Exit run_prepare(const Cli& cli) {
  const std::string file = find_config(cli.config_file);
  auto config = load_config(file);
  if (!config) return usage_error(config.error().message);
  if (!is_service(file))
    return usage_error(fmt::format("nothing to do: no service on this machine uses {}", file));
  if (::geteuid() != 0)
    return fail(ErrorCode::kDenied, "this command must be run as root: sudo covey prepare");
  TRY(const auto notes, prepare_folders(*config));
  fmt::print("the service now has access to the directories listed in {}\n", file);
  warn_of_folders(*config, notes);
  return kExitOk;
}

Exit print_setup(const std::string& file) {
  TRY(const Config config, load_config(file));
  print_json_object({{"config", config.file},
                     {"name", config.name},
                     {"zone", config.zone},
                     {"secret_file", config.secret_file},
                     {"endpoint", local_s3_endpoint(config)}});
  return kExitOk;
}

}  // namespace

Places places_for(const Cli& cli, const SetupOptions& options) {
  const std::string given = cli.config_file.empty() ? "" : find_config(cli.config_file);
  if (options.dir.empty() && (given.empty() || given == kServiceConfig) && ::geteuid() == 0)
    return {kServiceConfig, "/etc/covey/secret", "/var/lib/covey/meta", "/var/lib/covey/data"};
  namespace fs = std::filesystem;
  fs::path folder = options.dir.empty() ? "." : options.dir;
  if (options.dir.empty() && !given.empty()) folder = fs::path(given).parent_path();
  fs::path config = given.empty() ? folder / "covey.toml" : fs::path(given);
  return {config.string(), (folder / "secret").string(), "meta", "data"};
}

Status write_setup(const Places& places, const SetupOptions& options, const ClusterSecret* secret) {
  const std::filesystem::path folder = std::filesystem::path(places.config).parent_path();
  const std::string secret_file = folder.empty() || places.secret.front() != '/'
                                      ? std::filesystem::path(places.secret).filename().string()
                                      : places.secret;
  std::vector<std::string> dirs = options.data_dirs;
  for (std::string& dir : dirs) dir = std::filesystem::absolute(dir).lexically_normal();
  if (dirs.empty()) dirs.push_back(places.data);
  std::vector<SettingValue> chosen{{"meta_dir", toml_text(places.meta)},
                                   {"data_dirs", toml_list(dirs)},
                                   {"secret_file", toml_text(secret_file)}};
  if (!options.name.empty()) chosen.emplace_back("name", toml_text(options.name));
  if (!options.zone.empty()) chosen.emplace_back("zone", toml_text(options.zone));
  if (!options.advertise.empty())
    chosen.emplace_back("advertise", toml_text_or_list(options.advertise));
  if (!options.seeds.empty()) chosen.emplace_back("seeds", toml_list(options.seeds));
  TRY(const RoleSettings role, options.role.settings());
  std::ranges::move(role.values(), std::back_inserter(chosen));
  chosen.insert(chosen.end(), options.settings.begin(), options.settings.end());
  auto text = with_settings(config_template(), places.config, chosen);
  if (!text) return usage_error(text.error().message);
  auto checked = parse_config(*text, places.config);
  if (!checked) return usage_error(checked.error().message);
  TRY(const auto prepared, prepare_folders(*checked));  // or the service could not start

  std::error_code error;
  if (!folder.empty()) std::filesystem::create_directories(folder, error);
  if (error)
    return fail(ErrorCode::kIo, "cannot create " + folder.string() + ": " + error.message());
  const std::string secret_dir = std::filesystem::absolute(places.secret).parent_path();
  // An existing secret may be a mounted file, on another file system than its directory.
  if (!std::filesystem::exists(places.secret, error))
    if (std::string cause = diagnose_private_files(secret_dir); !cause.empty())
      return fail(ErrorCode::kIo, std::move(cause));
  auto saved = save_secret(places.secret, secret ? *secret : ClusterSecret::random());
  if (!saved && !(saved.is(ErrorCode::kAlreadyExists) && !secret)) return saved;
  TRY_STATUS(write_new(places.config, *text));
  if (places.config == kServiceConfig) {
    TRY_STATUS(give_to_service({folder.string(), places.secret, places.config}));
  }
  fmt::print("wrote {} and the cluster secret file {}\n", places.config, places.secret);
  if (options.role.arbiter)
    fmt::print("this node is an arbiter; each object is stored as two copies on the data nodes\n");
  warn_of_folders(*checked, prepared);
  return {};
}

Exit serve_from(const Places& places, ServeNode serve) {
  auto config = load_config(places.config);
  if (!config) return usage_error(config.error().message);
  if (is_service(places.config)) return start_service() ? wait_for_service(*config) : kExitFailed;
  std::fflush(stdout);
  return serve(*config, nullptr);
}

void add_setup_commands(Command root, ServeNode serve_node) {
  auto& options = root.arguments<SetupOptions>();
  auto& serve = root.arguments<ServeNode>() = serve_node;
  Command init = root.add("init", "set up the first node: create covey.toml and the cluster secret",
                          run_init, options, serve);
  add_serve_commands(root, serve_node);
  Command join = root.add(
      "join",
      "add this node to an existing cluster; a former member of that cluster keeps its data",
      run_join, options, serve);
  for (Command command : {init, join})
    command
        .json_after(
            [&options](const Cli& cli) { return print_setup(places_for(cli, options).config); })
        .option("--dir", options.dir, "the directory for the configuration, secret and data")
        .option("--name", options.name, "the name of this node (default: the host name)")
        .option("--zone", options.zone, "the zone of this node; copies are spread across zones")
        .repeatable("--advertise", options.advertise,
                    "a host name or address at which other nodes can reach this node (repeatable)");
  init.example("covey init --name node1 --zone attic --serve")
      .option("--seed", options.seeds,
              "the gossip address of another node (repeatable); the cluster secret must already be "
              "on this machine");
  add_arbiter_option(init, options.role);
  add_role_options(join, options.role);
  join.example("covey join covey2-... --zone cellar --serve")
      .option("--listen", options.listen,
              "wait for a connection from the node where `covey invite --to` was run")
      .option("--yes", options.yes,
              "if this node belongs to a separate, empty cluster, discard that cluster without "
              "confirmation");
  for (Command command : {init, join})
    command
        .option("--serve", options.serve,
                "start the node after setup, in the foreground or as the packaged systemd service")
        .option("--data-dir", options.data_dirs,
                "a data directory, such as /mnt/usb/covey on another disk (repeatable)");
  join.option("token", options.token, "the invitation printed by `covey invite`").required();
  root.add("prepare",
           "give the systemd service access to the directories in covey.toml; run as root after "
           "changing them",
           run_prepare)
      .json_after([](const Cli& cli) { return print_setup(find_config(cli.config_file)); });
}

}  // namespace covey
