// covey init: a new covey.toml, the secret beside it, the folders it names.
#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <cstring>
#include <filesystem>

#include "box/folders.h"
#include "box/service.h"
#include "cli/setup.h"
#include "doctor/disks.h"

namespace covey {

namespace {

constexpr int kStartPollMicros = 500'000, kStartPolls = 120;  // a minute

}  // namespace

Places places_for(const CliOptions& options) {
  const bool usual = options.config.empty() || find_config(options.config) == kServiceConfig;
  if (options.dir.empty() && usual && ::geteuid() == 0)
    return {kServiceConfig, "/etc/covey/secret", "/var/lib/covey/meta", "/var/lib/covey/data"};
  namespace fs = std::filesystem;
  fs::path folder = options.dir.empty() ? "." : options.dir;
  if (options.dir.empty() && !options.config.empty())
    folder = fs::path(options.config).parent_path();
  fs::path config = options.config.empty() ? folder / "covey.toml" : fs::path(options.config);
  return {config.string(), (folder / "secret").string(), "meta", "data"};
}

std::string config_argument(const Places& places) {
  bool found_anyway = places.config == kServiceConfig || places.config == "./covey.toml";
  return found_anyway ? "" : " --config " + places.config;
}

int failed(const std::string& message, int code) {
  fmt::print(stderr, "covey: {}\n", message);
  return code;
}

namespace {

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

}  // namespace

void print_notes(const std::vector<std::string>& notes) {
  for (const std::string& note : notes) fmt::print("! {}\n", note);
}

void warn_of_disks(const Config& config) {
  Findings findings;
  Notes notes("disk", findings);
  full_disk_ends_node(config, notes);
  for (const Finding& one : findings) fmt::print("! {}\n  -> {}\n", one.what, one.mend);
}

int write_setup(const CliOptions& options, const ClusterSecret* secret,
                const std::vector<std::string>& seeds) {
  const Places places = places_for(options);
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
  if (!options.advertise.empty()) chosen.emplace_back("advertise", toml_text(options.advertise));
  if (!seeds.empty()) chosen.emplace_back("seeds", toml_list(seeds));
  auto text = with_settings(config_template(), places.config, chosen);
  if (!text) return failed(text.error().message, kExitUsage);
  auto checked = parse_config(*text, places.config);
  if (!checked) return failed(checked.error().message, kExitUsage);
  auto prepared = prepare_folders(*checked);  // or the service could not start with this file
  if (!prepared) return failed(prepared.error().message);

  std::error_code error;
  if (!folder.empty()) std::filesystem::create_directories(folder, error);
  if (error) return failed("cannot create " + folder.string() + ": " + error.message());
  auto saved = save_secret(places.secret, secret ? *secret : ClusterSecret::random());
  if (!saved && !(saved.is(ErrorCode::kAlreadyExists) && !secret))
    return failed(saved.error().message);
  auto written = write_new(places.config, *text);
  if (!written) return failed(written.error().message);
  if (places.config == kServiceConfig) {
    auto given = give_to_service({folder.string(), places.secret, places.config});
    if (!given) return failed(given.error().message);
  }
  fmt::print("wrote {} and the cluster's secret {}\n", places.config, places.secret);
  print_notes(*prepared);
  warn_of_disks(*checked);
  return kExitOk;
}

namespace {

// systemd reports only the start; an error of the node shows a moment later.
int wait_for_service(const Config& config) {
  for (int i = 0; i < kStartPolls; ++i) {
    ::usleep(kStartPollMicros);
    auto reply = ask_admin(config, "GET", "/v1/box");
    if (reply) {
      fmt::print("covey runs as a service and starts with the box; see covey status\n");
      return kExitOk;
    }
    if (!service_runs()) return failed(reply.error().message);
  }
  return failed("the service was started, but does not answer yet; see covey status");
}

}  // namespace

int serve_from(const Places& places, ServeNode serve) {
  auto config = load_config(places.config);
  if (!config) return failed(config.error().message, kExitUsage);
  if (is_service(places.config)) return start_service() ? wait_for_service(*config) : kExitFailed;
  std::fflush(stdout);
  return serve(*config);
}

int run_init(const CliOptions& options, ServeNode serve) {
  Places places = places_for(options);
  std::error_code error;
  if (std::filesystem::exists(places.config, error))
    return failed(places.config +
                  " exists already: edit it, or choose another folder with --dir. To add this box "
                  "to an existing cluster: covey invite there, covey join TOKEN here");
  // A new secret would not be that of the cluster to which the seeds belong.
  if (!options.seeds.empty() && !std::filesystem::exists(places.secret, error))
    return failed(
        "--seed needs the secret of the cluster to which the seeds belong: run covey invite on one "
        "of them, then covey join TOKEN here",
        kExitUsage);
  int code = write_setup(options, nullptr, options.seeds);
  if (code != kExitOk) return code;
  if (options.serve) return serve_from(places, serve);
  std::string with = config_argument(places);
  fmt::print("next:\n  {}\n  covey{} key create --name me\n", first_start_command(places.config),
             with);
  return code;
}

}  // namespace covey
