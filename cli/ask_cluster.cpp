#include "cli/ask_cluster.h"

#include <fmt/format.h>
#include <netinet/in.h>
#include <poll.h>
#include <unistd.h>
#include <uv.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <deque>

#include "base/os/address.h"
#include "base/os/interfaces.h"
#include "peer/relay/exchanges.h"

namespace covey {
namespace {

constexpr int kAskAgainMs = 500;  // datagrams may be lost
// IPv4 over UDP goes first: a node knows a box that returns by that address.
constexpr int kIpv6AfterMs = 250, kTcpAfterMs = 750;
constexpr size_t kVisitsMax = 64;

int passed_since(uint64_t began) { return static_cast<int>((uv_hrtime() - began) / 1'000'000); }

// One socket to a node.
struct Door {
  Address address;
  bool tcp = false;
  int asks_at_ms = 0;
  int fd = -1;
  bool sent = false, answered = false;
  std::string inbox = {};    // of TCP
  std::string outcome = {};  // empty: nothing yet

  Door(Address to, bool over_tcp, int at_ms)
      : address(std::move(to)), tcp(over_tcp), asks_at_ms(at_ms) {}
  Door(const Door&) = delete;
  Door& operator=(const Door&) = delete;
  ~Door() {
    if (fd >= 0) ::close(fd);
  }

  // UDP is connected, too, so that a closed port is known at once.
  void open() {
    auto to = to_sockaddr(address);
    fd =
        ::socket(to->ss_family, (tcp ? SOCK_STREAM : SOCK_DGRAM) | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0 || ::connect(fd, reinterpret_cast<sockaddr*>(&*to), sizeof(sockaddr_in6)) != 0)
      fail_with(errno);
  }
  void ask(const std::string& datagram, int now_ms) {
    if (now_ms < asks_at_ms || (tcp && sent) || !outcome.empty()) return;
    if (fd < 0) open();
    if (!outcome.empty()) return;
    if (!tcp) asks_at_ms = now_ms + kAskAgainMs;
    const std::string bytes = tcp ? kExchangeMark + with_size(datagram) : datagram;
    sent = ::send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL) >= 0;
    if (!sent) fail_with(errno);
  }
  std::optional<Welcome> hear(const JoinRequest& request) {
    char bytes[kExchangeDatagramBytesMax];
    const ssize_t n = ::recv(fd, bytes, sizeof bytes, 0);
    if (n < 0) return fail_with(errno), std::nullopt;
    if (tcp && n == 0) return outcome = "connection closed without a response", std::nullopt;
    if (!tcp) return read(request, {bytes, static_cast<size_t>(n)});
    // A node that has this address as a seed may send gossip ahead of its answer.
    for (inbox.append(bytes, static_cast<size_t>(n)); outcome.empty();) {
      Reader reader(inbox);
      const std::string_view datagram = reader.raw(reader.u16());
      if (!reader.ok()) break;
      if (auto welcome = read(request, datagram)) return welcome;
      inbox.erase(0, sizeof(uint16_t) + datagram.size());
    }
    return std::nullopt;
  }
  std::optional<Welcome> read(const JoinRequest& request, std::string_view answer) {
    auto welcome = request.read(answer);
    if (!welcome) return answered = true, outcome = welcome.error().message, std::nullopt;
    return std::move(*welcome);
  }
  void fail_with(int error) {
    if (error == EAGAIN || error == EINTR || error == EINPROGRESS) return;
    outcome = error == ECONNREFUSED
                  ? "connection refused: the port is closed or blocked by a firewall"
                  : std::string("unreachable: ") + std::strerror(error);
  }
};

// One name or address of the invitation.
struct Seed {
  std::string text;
  std::future<Resolved> lookup = {};
  std::deque<Door> doors = {};

  void open_if_found(int now_ms) {
    if (!is_ready(lookup)) return;
    for (const Address& address : lookup.get().value_or(std::vector<Address>())) {
      doors.emplace_back(address, false, now_ms + (is_ipv6(address.host) ? kIpv6AfterMs : 0));
      doors.emplace_back(address, true, now_ms + kTcpAfterMs);
    }
  }
  const Door* answered() const {
    const auto found = std::ranges::find_if(doors, &Door::answered);
    return found == doors.end() ? nullptr : &*found;
  }
  bool has_hope() const {
    const auto is_open = [](const Door& door) { return door.outcome.empty(); };
    return !answered() && (lookup.valid() || std::ranges::any_of(doors, is_open));
  }
  std::string outcome() const {
    if (const Door* door = answered()) return door->outcome;
    if (lookup.valid()) return "host name lookup timed out";
    if (doors.empty()) return "cannot resolve host name";
    return has_hope() ? fmt::format("no response within {} s", kAskWithinMs / 1000)
                      : doors.front().outcome;
  }
};

std::string story(const std::deque<Seed>& seeds, bool listened) {
  std::string text = "no node accepted the request to join:";
  for (const Seed& seed : seeds)
    if (!seed.doors.empty() || !seed.text.empty())
      text += fmt::format("\n  {}  {}", seed.text.empty() ? "(incoming connection)" : seed.text,
                          seed.outcome());
  if (std::ranges::any_of(seeds, &Seed::answered)) return text;  // the answers say what to do
  if (listened)
    return text +
           "\nnext: no node has connected. Check that `covey invite --to` was given this machine's "
           "address and that the local firewall allows TCP port 3901";
  return text +
         "\nnext: on the remote machine, check that Covey is running (`covey status`) and that the "
         "firewall allows port 3901 and TCP port 3902: ufw allow 3901:3902/tcp; ufw allow "
         "3901/udp\nnext: if that machine is behind NAT and this one is not, run this command "
         "there: covey invite --to THIS-HOST";
}

// Asks through all doors, and waits a moment for answers.
std::optional<LetIn> knock(std::deque<Seed>& seeds, const JoinRequest& request, int now_ms) {
  std::vector<pollfd> waits;
  std::vector<std::pair<Seed*, Door*>> who;
  for (Seed& seed : seeds) {
    seed.open_if_found(now_ms);
    for (Door& door : seed.doors) {
      door.ask(request.datagram(), now_ms);
      if (door.fd < 0 || !door.outcome.empty()) continue;
      waits.push_back({door.fd, POLLIN, 0});
      who.emplace_back(&seed, &door);
    }
  }
  ::poll(waits.data(), waits.size(), kAskAgainMs / 20);
  for (size_t i = 0; i < waits.size(); ++i) {
    const auto [seed, door] = who[i];
    auto welcome = waits[i].revents == 0 ? std::nullopt : door->hear(request);
    if (welcome)
      return LetIn{std::move(*welcome),
                   seed->text.empty() ? std::nullopt : std::optional(door->address)};
  }
  return std::nullopt;
}

// Empty if the port takes a connection; else what happened.
std::string try_port(const Address& address) {
  Door door(address, true, 0);
  door.open();
  pollfd wait{door.fd, POLLOUT, 0};
  if (!door.outcome.empty()) return door.outcome;
  if (::poll(&wait, 1, kAskWithinMs) != 1)
    return fmt::format("no response within {} s", kAskWithinMs / 1000);
  int error = 0;
  socklen_t size = sizeof error;
  ::getsockopt(door.fd, SOL_SOCKET, SO_ERROR, &error, &size);
  if (error != 0) door.fail_with(error);
  return door.outcome;
}

}  // namespace

Result<LetIn> ask_cluster(const Invitation& invitation, const NameRequest& wish,
                          const std::optional<Address>& listen) {
  const JoinRequest request(invitation, wish);
  std::deque<Seed> seeds;
  for (const std::string& text : invitation.seeds) {
    seeds.push_back({text});
    if (const auto address = parse_address(text)) seeds.back().lookup = resolve(*address);
  }
  Door listener({}, true, 0);
  if (listen) {
    const Result<int> fd = listen_on(*listen);
    if (!fd)
      return fail(fd.code(), fmt::format("cannot listen on TCP address {}: {}; if a node is "
                                         "running on this machine, stop it first",
                                         listen->str(), fd.error().message));
    listener.fd = *fd;
  }
  Seed& visits = seeds.emplace_back();
  const uint64_t began = uv_hrtime();
  const int within_ms = listen ? kVisitWithinMs : kAskWithinMs;
  for (int passed = 0; passed < within_ms; passed = passed_since(began)) {
    const bool takes = listen && visits.doors.size() < kVisitsMax;
    if (const int fd =
            takes ? ::accept4(listener.fd, nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK) : -1;
        fd >= 0)
      visits.doors.emplace_back(peer_of(fd), true, 0).fd = fd;
    if (auto let_in = knock(seeds, request, passed)) return std::move(*let_in);
    if (listen ? visits.answered() != nullptr : std::ranges::none_of(seeds, &Seed::has_hope)) break;
  }
  return fail(ErrorCode::kUnavailable, story(seeds, listen.has_value()));
}

Status check_ports(const LetIn& let_in, bool advertised) {
  const Welcome& welcome = let_in.welcome;
  if (!let_in.by || welcome.rpc_port == 0) return {};
  const std::vector<std::string> own = all_hosts();
  const bool behind_nat =
      !advertised && !own.empty() && std::ranges::count(own, welcome.seen_host) == 0;
  std::vector<Address> needed{{let_in.by->host, welcome.rpc_port}};
  if (behind_nat && !welcome.seen_host.starts_with("127.")) needed.push_back(*let_in.by);
  for (const Address& address : needed) {
    const std::string outcome = try_port(address);
    if (outcome.empty()) continue;
    const bool for_nat = address == *let_in.by;
    return fail(
        ErrorCode::kUnavailable,
        fmt::format(
            "the request to join was accepted, but {} must also be able to reach TCP port {} on "
            "the remote node. Nothing was changed.\n  {}  {}\nnext: on the remote node, run `ufw "
            "allow {}/tcp` and forward the port on its router, then run this command again{}",
            for_nat ? "a node behind NAT" : "this node", address.port, address.str(), outcome,
            address.port,
            for_nat ? "\nnext: alternatively, if this machine accepts incoming connections, add "
                      "--advertise ADDRESS"
                    : ""));
  }
  return {};
}

}  // namespace covey
