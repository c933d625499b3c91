#include "cli/client.h"

#include <fmt/format.h>
#include <pwd.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>

#include "admin/audit.h"
#include "admin/routes.h"
#include "base/os/socket_path.h"
#include "box/admin_socket.h"
#include "box/folders.h"
#include "box/service.h"
#include "config/disk_set.h"
#include "peer/identity/private_file.h"
#include "remote/client_connection.h"
#include "s3gw/http/header_text.h"

namespace covey {
namespace {

constexpr size_t kAdminReplyBytesMax = 64 << 20;
// Error::detail says what an error means for the command. That of a refusal is its HTTP status.
constexpr const char *kWrongUsage = "usage", *kWrongSettings = "settings", *kNoNode = "no node";

std::string how_to_start(const Config& config) {
  if (config.is_disk_of_set)
    return "; if the store is running, this disk is offline, so specify another one with --config";
  if (!is_service(config.file))
    return "; start the node with `covey serve`, or specify its configuration file with --config";
  const Status disks = disks_mounted(config);
  const std::string error = disks ? last_error_of_service() : disks.error().message;
  return fmt::format("; start the node with `{}`{}", start_command(config.file),
                     error.empty() ? "" : ". Last error: " + error);
}

std::string why_no_node(const Config& config, int connect_errno) {
  if (connect_errno == EACCES)
    return "permission denied while connecting to the node; run this command as root or as the "
           "user that runs the node";
  // A node that found damage and stopped has left a note that says why.
  if (auto why = read_private(config.damage_note())) return *why;
  return fmt::format("cannot connect to the node at {} ({}){}", config.admin_socket(),
                     std::strerror(connect_errno), how_to_start(config));
}

}  // namespace

// The user who runs the command, for the audit log; with sudo, the user who called sudo.
static std::string operator_name() {
  const char* before_sudo = std::getenv("SUDO_USER");
  const passwd* user = ::getpwuid(::getuid());
  std::string name = before_sudo ? before_sudo : user ? user->pw_name : "";
  std::erase_if(name, [](char c) { return is_control(c); });
  return name;
}

static Error refusal_of(int status, std::string_view body) {
  api::Failure failure{.message = fmt::format("the node returned HTTP status {}", status)};
  (void)api::read_json(body, failure);
  Error error{ErrorCode::kIo, failure.message, std::to_string(status)};
  for (uint8_t code = 1; error_name(ErrorCode{code}) != "unknown"; ++code)
    if (error_name(ErrorCode{code}) == failure.error) error.code = ErrorCode{code};
  return error;
}

static Result<std::string> send_call(const Config& config, HttpCall call, int within_s) {
  const SocketPath path(find_admin_socket(config));
  if (path.name().size() >= sizeof(sockaddr_un::sun_path))  // its folder cannot be opened
    return fail(ErrorCode::kUnavailable, why_no_node(config, errno), kNoNode);
  ClientConnection node({.unix_socket = path.name(),
                         .ends_on_signal = true,
                         .stall = std::chrono::seconds(within_s)});
  call.headers.emplace_back("Content-Type", "application/json");
  call.headers.emplace_back(kOperatorHeader, operator_name());
  const auto reply = node.fetch(std::move(call), kAdminReplyBytesMax);
  if (reply && reply->status == 200) return reply->body;
  if (reply) return std::unexpected(refusal_of(reply->status, reply->body));
  if (node.connect_errno() != 0)
    return fail(ErrorCode::kUnavailable, why_no_node(config, node.connect_errno()), kNoNode);
  if (reply.is(ErrorCode::kTimeout))
    return fail(ErrorCode::kIo,
                fmt::format("the node did not respond within {} s; check its log", within_s));
  return fail(ErrorCode::kIo, reply.error().message);
}

bool is_bare_name(std::string_view name) { return is_word(name, ".-_+=@", 128); }

static bool fits_path(const std::string& field, const std::string& value) {
  if (field != "node") return is_bare_name(value);  // a node may also be named by its address
  auto ends_segment = [](unsigned char c) { return c <= ' ' || c == '/' || c == '?' || c == '#'; };
  return !value.empty() && std::ranges::none_of(value, ends_segment);
}

Result<std::string> ask_admin(const Config& config, const api::Route& route,
                              std::string_view json) {
  Json fields = parse_json(json);
  // Without this field the node would answer another call.
  if (const std::string when(route.when); !when.empty() && fields.value(when, Json("")) == "")
    return usage_error("the " + when + " must not be empty");
  std::string path(route.path);
  if (const std::string field = path_field(route); !field.empty()) {
    const std::string value = text_of(fields, field.c_str());
    if (!fits_path(field, value)) return usage_error(value + " is not a valid name");
    path = path_with(route, value);
    fields.erase(field);
  }
  HttpCall call{std::string(route.method), "http://covey", path};
  call.body = Blob::own(dump(fields));
  return send_call(config, std::move(call), route.within_s);
}

// A range such as /data{1...4} stands for the first disk that responds.
static Result<Config> load_responding_config(const std::string& file) {
  const std::vector<std::string> disks = expand_ranges({file}).value_or(std::vector{file});
  if (disks.size() == 1 || ::access(file.c_str(), F_OK) == 0) return load_config(file);
  for (const std::string& disk : disks)
    if (auto config = load_config(find_config(disk)); config && ask_node(*config, api::kGetBox))
      return config;
  return load_config(find_config(disks.front()));
}

Result<Config> Cli::config() const {
  Result<Config> config = load_responding_config(find_config(config_file));
  if (!config) config.error().detail = kWrongSettings;
  return config;
}

std::unexpected<Error> usage_error(std::string what) {
  return fail(ErrorCode::kInvalid, std::move(what), kWrongUsage);
}

int refusal_status(const Error& error) { return std::atoi(error.detail.c_str()); }

int report_error(const Error& error) {
  const bool in_settings = error.detail == kWrongSettings;  // the message begins with their file
  fmt::print(stderr, "{}{}\n", in_settings ? "" : "covey: ", error.message);
  if (in_settings || error.detail == kWrongUsage || refusal_status(error) == 404) return kExitUsage;
  return error.detail == kNoNode ? kExitNoNode : kExitFailed;
}

}  // namespace covey
