#include "box/supervisor_link.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstring>

#include "base/os/uv_socket.h"
#include "config/console_address.h"
#include "config/own_addresses.h"
#include "report/json.h"

namespace covey {
namespace {

constexpr size_t kDiskStatesBytesMax = 64 << 10;

Result<std::vector<int>> bind_with_twin(const Config& config, const Address& address) {
  const Result<int> socket = bind_to(address);
  if (!socket)
    return fail(ErrorCode::kUnavailable,
                fmt::format("cannot listen on {}: {}", address.str(), socket.error().message));
  std::vector<int> sockets = {*socket};
  if (const auto twin = ipv6_twin(config, address))
    if (const Result<int> second = bind_to(*twin)) sockets.push_back(*second);  // IPv6 is optional
  return sockets;
}

}  // namespace

Status SupervisorLink::open(const Config& config) {
  TRY(s3_sockets_, bind_with_twin(config, *parse_listen(config.listen_s3)));
  // If this fails, each member tries again and reports the error.
  if (const auto console = console_address(config))
    console_sockets_ = bind_with_twin(config, *console).value_or(std::vector<int>());
  shared_file_ = ::memfd_create("covey disks", MFD_CLOEXEC);
  if (shared_file_ >= 0) return {};
  return fail(ErrorCode::kUnavailable,
              fmt::format("cannot create shared memory: {}", std::strerror(errno)));
}

void SupervisorLink::close_sockets() {
  for (std::vector<int>* sockets : {&s3_sockets_, &console_sockets_})
    for (const int socket : std::exchange(*sockets, {})) ::close(socket);
}

void SupervisorLink::publish(const std::vector<DiskState>& states) {
  Json list = Json::array();
  for (const DiskState& disk : states)
    list.push_back({{"name", disk.name},
                    {"path", disk.path},
                    {"device", disk.device},
                    {"error", disk.error},
                    {"listed", disk.is_listed}});
  const std::string text = dump(list) + '\0';
  if (text != published_ && ::pwrite(shared_file_, text.data(), text.size(), 0) > 0)
    published_ = text;
}

// A read that overlaps a write may not parse. The previous states then stay.
const std::vector<DiskState>& SupervisorLink::states() {
  std::string text(kDiskStatesBytesMax, '\0');
  if (::pread(shared_file_, text.data(), text.size() - 1, 0) <= 0) return states_;
  const Json list = parse_json(text.c_str());
  if (!list.is_array()) return states_;
  states_.clear();
  for (const Json& disk : list)
    states_.push_back({text_of(disk, "name"), text_of(disk, "path"), text_of(disk, "device"),
                       text_of(disk, "error"), flag_of(disk, "listed")});
  return states_;
}

bool SupervisorLink::is_serving() const {
  int listens = 0;
  socklen_t size = sizeof listens;
  return ::getsockopt(s3_sockets_.front(), SOL_SOCKET, SO_ACCEPTCONN, &listens, &size) == 0 &&
         listens != 0;
}

bool SupervisorLink::try_lock() const { return ::lockf(shared_file_, F_TLOCK, 0) == 0; }

void SupervisorLink::request_reload() const { ::kill(::getppid(), SIGHUP); }

}  // namespace covey
