#include "doctor/reach.h"

#include <fmt/format.h>
#include <netinet/in.h>
#include <poll.h>
#include <unistd.h>
#include <uv.h>

#include "base/os/address.h"
#include "peer/identity/invitation.h"

namespace covey {
namespace {

constexpr int kProbeAgainMs = 400;  // datagrams may be lost

struct Port {
  const Neighbour* neighbour;
  bool udp;
  int fd = -1;
  bool answers = false;
  const Address& address() const { return udp ? neighbour->gossip : neighbour->rpc; }
};

void open(Port& port) {
  auto address = to_sockaddr(port.address());
  if (!address) return;
  int kind = port.udp ? SOCK_DGRAM : SOCK_STREAM;
  port.fd = ::socket(address->ss_family, kind | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  socklen_t size = address->ss_family == AF_INET6 ? sizeof(sockaddr_in6) : sizeof(sockaddr_in);
  (void)::connect(port.fd, reinterpret_cast<sockaddr*>(&*address), size);
}

void hear(Port& port) {
  if (port.udp) {
    char answer[64];
    port.answers = ::recv(port.fd, answer, sizeof answer, 0) > 0;
    return;  // refused: it may start to listen
  }
  int error = 0;
  socklen_t size = sizeof error;
  ::getsockopt(port.fd, SOL_SOCKET, SO_ERROR, &error, &size);
  port.answers = error == 0;
  ::close(port.fd);
  port.fd = -1;
}

void try_all(std::vector<Port>& ports) {
  const std::string question = secret_question();
  for (Port& port : ports) open(port);
  const uint64_t began = uv_hrtime();
  for (int round = 0;; ++round) {
    int passed = static_cast<int>((uv_hrtime() - began) / 1'000'000);
    std::vector<pollfd> waits;
    std::vector<Port*> who;
    for (Port& port : ports) {
      if (port.fd < 0 || port.answers) continue;
      if (port.udp && round * kProbeAgainMs <= passed + kProbeAgainMs)
        (void)::send(port.fd, question.data(), question.size(), MSG_NOSIGNAL);
      waits.push_back({port.fd, static_cast<short>(port.udp ? POLLIN : POLLOUT), 0});
      who.push_back(&port);
    }
    if (waits.empty() || passed >= kReachWithinMs) break;
    ::poll(waits.data(), waits.size(), std::min(kProbeAgainMs, kReachWithinMs - passed));
    for (size_t i = 0; i < waits.size(); ++i)
      if (waits[i].revents != 0) hear(*who[i]);
  }
  for (Port& port : ports)
    if (port.fd >= 0) ::close(port.fd);
}

}  // namespace

void reach(const std::vector<Neighbour>& neighbours, Notes& notes) {
  std::vector<Port> ports;
  for (const Neighbour& one : neighbours) {
    if (!one.tunnel.empty()) {
      notes.fine(
          fmt::format("cannot connect directly to {}, but can reach it {}", one.name, one.tunnel));
      continue;
    }
    ports.push_back({&one, true});
    ports.push_back({&one, false});
  }
  if (ports.empty()) return;
  try_all(ports);
  std::string reached;
  for (size_t i = 0; i < ports.size(); i += 2)
    if (ports[i].answers && ports[i + 1].answers)
      reached += (reached.empty() ? "can reach " : ", ") + ports[i].neighbour->name;
  if (!reached.empty()) notes.fine(std::move(reached));
  for (size_t i = 0; i < ports.size(); ++i) {
    const Port& port = ports[i];
    if (port.answers) continue;
    if (port.udp && ports[i + 1].answers) {
      notes.warning(
          fmt::format("can reach {} over TCP but not at {} (UDP), which slows down gossip",
                      port.neighbour->name, port.address().str()),
          fmt::format("open the port on {}: ufw allow {}/udp", port.neighbour->name,
                      port.address().port));
      continue;
    }
    const char* kind = port.udp ? "UDP" : "TCP";
    notes.bad(
        fmt::format("cannot reach {} at {} ({})", port.neighbour->name, port.address().str(), kind),
        fmt::format("on {}, check that Covey is running, that `advertise` is correct and that the "
                    "firewall allows the port: ufw allow {}/{}",
                    port.neighbour->name, port.address().port, port.udp ? "udp" : "tcp"));
  }
}

}  // namespace covey
