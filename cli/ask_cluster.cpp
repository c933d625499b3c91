#include "cli/ask_cluster.h"

#include <fmt/format.h>
#include <netinet/in.h>
#include <poll.h>
#include <unistd.h>
#include <uv.h>

#include <cerrno>
#include <cstring>
#include <deque>
#include <future>
#include <thread>

#include "base/os/address.h"
#include "config/config.h"

namespace covey {
namespace {

constexpr int kAskAgainMs = 500;  // datagrams may be lost
constexpr size_t kAnswerBytesMax = 2048;

int passed_since(uint64_t began) { return static_cast<int>((uv_hrtime() - began) / 1'000'000); }

// One address of the invitation.
struct Door {
  std::string seed;
  std::future<Result<Address>> looked_up;
  std::optional<Address> address;
  int fd = -1;
  int asked_ms = -kAskAgainMs;
  std::string outcome;  // empty: nothing yet
  bool answered = false;

  explicit Door(const std::string& at) : seed(at) {
    if (auto numeric = parse_listen(at)) {
      open(*numeric);
      return;
    }
    // On a detached thread: without a network the resolver may take long.
    std::promise<Result<Address>> found;
    looked_up = found.get_future();
    auto look = [at, found = std::move(found)]() mutable { found.set_value(resolve_address(at)); };
    std::thread(std::move(look)).detach();
  }
  Door(const Door&) = delete;
  Door& operator=(const Door&) = delete;
  ~Door() {
    if (fd >= 0) ::close(fd);
  }

  void open(const Address& found) {
    address = found;
    auto to = to_sockaddr(found);
    fd = ::socket(to->ss_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    socklen_t size = to->ss_family == AF_INET6 ? sizeof(sockaddr_in6) : sizeof(sockaddr_in);
    // Connected, so that a closed port is known at once.
    if (fd < 0 || ::connect(fd, reinterpret_cast<sockaddr*>(&*to), size) != 0) fail_with(errno);
  }
  void open_if_found() {
    if (!looked_up.valid() ||
        looked_up.wait_for(std::chrono::seconds(0)) != std::future_status::ready)
      return;
    auto found = looked_up.get();
    if (found)
      open(*found);
    else
      outcome = "this box cannot resolve that name";
  }
  void ask(const std::string& datagram, int now_ms) {
    if (fd < 0 || !outcome.empty() || now_ms - asked_ms < kAskAgainMs) return;
    asked_ms = now_ms;
    if (::send(fd, datagram.data(), datagram.size(), MSG_NOSIGNAL) < 0) fail_with(errno);
  }
  std::optional<Welcome> hear(const JoinRequest& request) {
    char answer[kAnswerBytesMax];
    ssize_t n = ::recv(fd, answer, sizeof answer, 0);
    if (n < 0) return fail_with(errno), std::nullopt;
    answered = true;
    auto welcome = request.read(std::string_view(answer, static_cast<size_t>(n)));
    if (!welcome) return outcome = welcome.error().message, std::nullopt;
    return std::move(*welcome);
  }
  void fail_with(int error) {
    if (error == EAGAIN || error == EINTR) return;
    outcome = error == ECONNREFUSED ? "refused: covey does not run there"
                                    : std::string("cannot be reached: ") + std::strerror(error);
  }
};

std::string story(const std::deque<Door>& doors) {
  std::string text = "no node accepted this box:";
  bool answered = false;
  for (const Door& door : doors) {
    std::string what = door.outcome;
    if (what.empty())
      what = door.address ? fmt::format("no answer within {} s", kAskWithinMs / 1000)
                          : "the lookup of that name gets no answer";
    answered |= door.answered;
    text += fmt::format("\n  {}  {}", door.seed, what);
  }
  if (answered) return text;  // the answers say what to do
  return text +
         "\nnext: does covey run there (covey status)? Is this box in the same network? Does a "
         "firewall there let in UDP port 3901, and TCP port 3902? ufw allow 3901:3902/tcp; ufw "
         "allow 3901/udp";
}

}  // namespace

Result<LetIn> ask_cluster(const Invitation& invitation, const NameRequest& wish) {
  const JoinRequest request(invitation, wish);
  std::deque<Door> doors;
  for (const std::string& seed : invitation.seeds) doors.emplace_back(seed);
  const uint64_t began = uv_hrtime();
  for (int passed = 0; passed < kAskWithinMs; passed = passed_since(began)) {
    std::vector<pollfd> waits;
    std::vector<Door*> who;
    bool hope = false;
    for (Door& door : doors) {
      door.open_if_found();
      door.ask(request.datagram(), passed);
      hope |= door.outcome.empty();
      if (door.fd < 0 || !door.outcome.empty()) continue;
      waits.push_back({door.fd, POLLIN, 0});
      who.push_back(&door);
    }
    if (!hope) break;
    ::poll(waits.data(), waits.size(), kAskAgainMs / 10);
    for (size_t i = 0; i < waits.size(); ++i) {
      if (waits[i].revents == 0) continue;
      auto welcome = who[i]->hear(request);
      if (welcome) return LetIn{std::move(*welcome), *who[i]->address};
    }
  }
  return fail(ErrorCode::kUnavailable, story(doors));
}

}  // namespace covey
