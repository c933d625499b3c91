#include "remote/s3_connections.h"

#include <fmt/format.h>

#include "remote/host_lookup.h"
#include "remote/trust.h"

namespace covey {
namespace {

constexpr size_t kIdleWiresMax = 64, kKnownHostsMax = 16;
// Less than servers keep a connection, so that few are closed just as a request begins.
constexpr Duration kIdleWireKept = std::chrono::seconds(15);
// For each address of the host.
constexpr Duration kConnectWithin = std::chrono::seconds(10);

}  // namespace

struct S3Connections::Host {
  Host(S3Connections& all, const Address& server)
      : lookup(all.clock_, all.interrupted_, server), trust(all.remote_.ca, all.remote_.pinned) {}
  HostLookup lookup;
  TargetTrust trust;
  Address answered;  // the last time; it is tried first
};

S3Connections::S3Connections(Clock& clock, const S3Remote& remote)
    : clock_(clock), remote_(remote) {}

S3Connections::~S3Connections() {
  if (timer_ != 0) clock_.cancel(timer_);
}

std::shared_ptr<S3Connections::Host> S3Connections::host_of(const Address& server) {
  if (const auto known = hosts_.find(server.host); known != hosts_.end()) return known->second;
  if (hosts_.size() == kKnownHostsMax) hosts_.erase(hosts_.begin());
  return hosts_[server.host] = std::make_shared<Host>(*this, server);
}

Task<Result<std::unique_ptr<S3Wire>>> S3Connections::open(S3Address to) {
  const std::shared_ptr<Host> host = host_of(to.server);
  CO_TRY(std::vector<Address> addresses,
         co_await host->lookup.addresses(clock_.after(remote_.stall)));
  if (const auto last = std::ranges::find(addresses, host->answered); last != addresses.end())
    std::iter_swap(addresses.begin(), last);

  Status opened = fail(ErrorCode::kUnavailable, "it has no address");
  for (const Address& address : addresses) {
    auto wire = std::make_unique<S3Wire>(clock_, interrupted_, remote_.stall);
    opened = co_await wire->connect(address, std::min(kConnectWithin, remote_.stall));
    if (opened.is(ErrorCode::kCancelled)) break;
    if (!opened) continue;
    host->answered = address;
    if (to.tls) {
      CO_TRY(SSL_CTX * context, host->trust.context(to.server.host));
      opened = co_await wire->shake_hands(context, to.server);
      if (!opened) break;
    }
    co_return wire;
  }
  co_return fail(opened.code(),
                 fmt::format("no connection to {}: {}", to.server.str(), opened.error().message));
}

std::unique_ptr<S3Wire> S3Connections::take(const S3Address& to) {
  // The newest first: its window is the widest, and the others can age.
  for (size_t i = idle_.size(); i-- > 0;) {
    if (idle_[i].host != to.server.host) continue;
    std::unique_ptr<S3Wire> wire = std::move(idle_[i].wire);
    idle_.erase(idle_.begin() + ptrdiff_t(i));
    if (wire->is_quiet()) return wire;
  }
  return nullptr;
}

void S3Connections::keep(const S3Address& to, std::unique_ptr<S3Wire> wire) {
  if (interrupted_) return;
  if (idle_.size() == kIdleWiresMax) idle_.pop_front();
  idle_.push_back({to.server.host, std::move(wire), clock_.now()});
  if (timer_ == 0) close_old();
}

void S3Connections::close_old() {
  while (!idle_.empty() && idle_.front().since + kIdleWireKept <= clock_.now()) idle_.pop_front();
  timer_ = 0;
  if (!idle_.empty())
    timer_ = clock_.schedule(idle_.front().since + kIdleWireKept, [this] { close_old(); });
}

void S3Connections::interrupt() {
  interrupted_ = true;
  close_idle();
}

}  // namespace covey
