#include "cli/client.h"

#include <fmt/format.h>
#include <pwd.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>

#include "admin/audit.h"
#include "box/folders.h"
#include "box/service.h"
#include "peer/identity/private_file.h"
#include "remote/client_connection.h"
#include "s3gw/http/header_text.h"

namespace covey {
namespace {

std::string how_to_start(const Config& config) {
  if (!is_service(config.file))
    return "; start it with `covey serve`, or name its settings with --config";
  const Status disks = disks_mounted(config);
  const std::string error = disks ? last_error_of_service() : disks.error().message;
  return fmt::format("; start it with `{}`{}", start_command(config.file),
                     error.empty() ? "" : ". Its last error: " + error);
}

tl::unexpected<Error> no_node(const Config& config, int connect_errno) {
  if (connect_errno == EACCES)
    return fail(
        ErrorCode::kUnavailable,
        "no permission to talk to the node: run this as root or as the user that runs the node");
  // A node that found damage and stopped has left a note that says why.
  if (auto why = read_private(config.damage_note())) return fail(ErrorCode::kUnavailable, *why);
  return fail(ErrorCode::kUnavailable,
              fmt::format("no node answers on {} ({}){}", config.admin_socket(),
                          std::strerror(connect_errno), how_to_start(config)));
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

Result<AdminReply> ask_admin(const Config& config, const std::string& method,
                             const std::string& target, const Json& body, int within_s) {
  const std::string path = config.admin_socket();
  if (path.size() >= sizeof(sockaddr_un::sun_path))
    return fail(ErrorCode::kInvalid, "the path of the admin socket is too long: " + path +
                                         "; choose a shorter meta_dir");
  ClientConnection node(
      {.unix_socket = path, .ends_on_signal = true, .stall = std::chrono::seconds(within_s)});
  HttpCall call{method, "http://covey", target};
  call.headers.emplace_back("Content-Type", "application/json");
  call.headers.emplace_back(kOperatorHeader, operator_name());
  if (!body.is_null()) call.body = Blob::own(dump(body));
  const auto reply = node.fetch(std::move(call), kAdminReplyBytesMax);
  if (reply) return AdminReply{reply->status, parse_json(reply->body)};
  if (node.connect_errno() != 0) return no_node(config, node.connect_errno());
  if (reply.is(ErrorCode::kTimeout))
    return fail(ErrorCode::kIo,
                fmt::format("the node did not answer within {} s; see its log", within_s));
  return fail(ErrorCode::kIo, reply.error().message);
}

}  // namespace covey
