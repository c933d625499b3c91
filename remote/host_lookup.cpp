#include "remote/host_lookup.h"

#include <fmt/format.h>
#include <netdb.h>

#include <atomic>
#include <thread>

#include "base/os/address.h"

namespace covey {
namespace {

constexpr Duration kAddressesKept = std::chrono::seconds(20);
constexpr Duration kLookupPoll = std::chrono::milliseconds(10);
constexpr size_t kHostAddressesMax = 8;

Result<std::vector<Address>> ask_resolver(const Address& server) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const std::string port = std::to_string(server.port);
  if (const int failed = getaddrinfo(server.host.c_str(), port.c_str(), &hints, &found))
    return fail(ErrorCode::kUnavailable,
                fmt::format("cannot look up '{}': {}", server.host, gai_strerror(failed)));
  std::vector<Address> all;
  for (const addrinfo* at = found; at && all.size() < kHostAddressesMax; at = at->ai_next)
    all.push_back(from_sockaddr(at->ai_addr));
  freeaddrinfo(found);
  return all;
}

}  // namespace

struct HostLookup::Asked {
  std::atomic<bool> done = false;
  Result<std::vector<Address>> found;  // belongs to the thread until `done`
};

Task<Result<std::vector<Address>>> HostLookup::addresses(TimePoint deadline) {
  if (to_sockaddr(server_)) co_return std::vector<Address>(1, server_);
  if (!asked_ || (asked_->done && (!asked_->found || clock_.now() > asked_at_ + kAddressesKept))) {
    asked_ = std::make_shared<Asked>();
    asked_at_ = clock_.now();
    std::thread([asked = asked_, server = server_] {
      asked->found = ask_resolver(server);
      asked->done = true;
    }).detach();
  }
  // The thread may outlive the loop, so it cannot post to it.
  const std::shared_ptr<Asked> asked = asked_;
  while (!asked->done) {
    if (interrupted_) co_return fail(ErrorCode::kCancelled, "it was stopped");
    if (clock_.now() >= deadline)
      co_return fail(ErrorCode::kTimeout,
                     fmt::format("cannot look up '{}': no name server answers", server_.host));
    co_await clock_.sleep(kLookupPoll);
  }
  co_return asked->found;
}

}  // namespace covey
