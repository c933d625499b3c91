#include "cli/client.h"

#include <fmt/format.h>
#include <pwd.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>

#include "admin/audit.h"
#include "box/folders.h"
#include "box/service.h"
#include "peer/identity/private_file.h"
#include "s3gw/http/header_text.h"

namespace covey {
namespace {

struct Socket {
  int fd = -1;
  ~Socket() {
    if (fd >= 0) ::close(fd);
  }
};

std::string how_to_start(const Config& config) {
  if (!is_service(config.file))
    return "; start it with `covey serve`, or name its settings with --config";
  const Status disks = disks_mounted(config);
  const std::string error = disks ? last_error_of_service() : disks.error().message;
  return fmt::format("; start it with `{}`{}", start_command(config.file),
                     error.empty() ? "" : ". Its last error: " + error);
}

Status connect_to(Socket& socket, const Config& config, int within_s) {
  const std::string path = config.admin_socket();
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.size() >= sizeof address.sun_path)
    return fail(ErrorCode::kInvalid, "the path of the admin socket is too long: " + path +
                                         "; choose a shorter meta_dir");
  std::memcpy(address.sun_path, path.data(), path.size());
  socket.fd = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  timeval limit{within_s, 0};
  ::setsockopt(socket.fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
  ::setsockopt(socket.fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
  if (::connect(socket.fd, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0) return {};
  if (errno == EACCES)
    return fail(
        ErrorCode::kUnavailable,
        "no permission to talk to the node: run this as root or as the user that runs the node");
  // A node that found damage and stopped has left a note that says why.
  const std::string refused = std::strerror(errno);
  if (auto why = read_private(config.damage_note())) return fail(ErrorCode::kUnavailable, *why);
  return fail(ErrorCode::kUnavailable,
              fmt::format("no node answers on {} ({}){}", path, refused, how_to_start(config)));
}

Status send_all(int fd, std::string_view bytes) {
  while (!bytes.empty()) {
    ssize_t n = ::send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (n <= 0) return fail(ErrorCode::kIo, "the node closed the connection");
    bytes.remove_prefix(static_cast<size_t>(n));
  }
  return {};
}

Result<std::string> read_all(int fd, int within_s) {
  std::string out;
  char buffer[16384];
  for (;;) {
    ssize_t n = ::recv(fd, buffer, sizeof buffer, 0);
    if (n == 0) return out;
    if (n < 0)
      return fail(ErrorCode::kIo,
                  fmt::format("the node did not answer within {} s; see its log", within_s));
    out.append(buffer, static_cast<size_t>(n));
    if (out.size() > kAdminReplyBytesMax)
      return fail(ErrorCode::kTooLarge, "the node's answer is too large");
  }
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
  Socket socket;
  TRY_STATUS(connect_to(socket, config, within_s));
  std::string content = body.is_null() ? "" : dump(body);
  TRY_STATUS(send_all(
      socket.fd,
      fmt::format("{} {} HTTP/1.1\r\nHost: covey\r\nConnection: close\r\n"
                  "Content-Type: application/json\r\n{}: {}\r\nContent-Length: {}\r\n\r\n{}",
                  method, target, kOperatorHeader, operator_name(), content.size(), content)));
  TRY(std::string raw, read_all(socket.fd, within_s));
  size_t head_end = raw.find("\r\n\r\n");
  if (!raw.starts_with("HTTP/1.1 ") || head_end == std::string::npos)
    return fail(ErrorCode::kIo, "the node sent an answer that is not HTTP");
  AdminReply reply;
  reply.status = std::atoi(raw.c_str() + 9);
  reply.json = parse_json(std::string_view(raw).substr(head_end + 4));
  return reply;
}

}  // namespace covey
