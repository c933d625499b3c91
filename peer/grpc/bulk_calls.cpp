#include "peer/grpc/bulk_calls.h"

#include "base/core/node_names.h"

namespace covey {

// Without BBR, each lost packet slows a connection down, and each one starts slowly after a pause.
static constexpr int kConnectionsWithoutBbr = 4;

BulkCalls::BulkCalls(Clock& clock, const DataOptions& options, NodeId peer,
                     const DataClient::Ask& ask)
    : clock_(clock), options_(options), peer_(peer) {
  for (int i = 0; i < kConnectionsWithoutBbr; ++i)
    data_.emplace_back(clock, options.sockets, peer, ask);
}

DataClient* BulkCalls::least_busy_connection(const Address& address) {
  DataClient* best = nullptr;
  for (DataClient& one : data_) {
    if (one.want(address) && (best == nullptr || one.calls() < best->calls())) best = &one;
    if (data_.front().path() != TcpPath::kDistantWithoutBbr) break;
  }
  return best;
}

Task<Result<BulkMessage>> BulkCalls::call(const Routes::Opened& route, BulkMessage request,
                                          bool sealed, TimePoint deadline) {
  DataClient* const data =
      sealed && options_.enabled ? least_busy_connection(route.address) : nullptr;
  if (data == nullptr)
    co_return co_await call_in_tls(*route.channels, std::move(request), deadline);
  const size_t bytes = request.body.size();
  CO_TRY(BulkMessage reply, co_await data->call(std::move(request), deadline));
  options_.bytes += bytes + reply.body.size();
  co_return reply;
}

Task<Result<BulkMessage>> BulkCalls::call_in_tls(PeerChannels& channels, BulkMessage request,
                                                 TimePoint deadline) {
  Event done;
  std::optional<Result<BulkMessage>> reply;
  auto finish = [&done, &reply](Result<BulkMessage> result) {
    reply = std::move(result);
    done.set();
  };
  const auto call = channels.call(std::move(request), deadline - clock_.now(), finish);
  in_tls_.insert(call.get());
  const bool in_time = co_await done.wait_until(clock_, deadline);
  if (!in_time) call->cancel();
  co_await done.wait();
  in_tls_.erase(call.get());
  if (in_time || *reply) co_return std::move(*reply);
  co_return fail(ErrorCode::kTimeout, "node " + node_name(peer_) + " did not respond in time");
}

void BulkCalls::end() {
  for (BulkCall* call : in_tls_) call->cancel();
  for (DataClient& one : data_) one.reset();
}

size_t BulkCalls::count() const {
  size_t calls = in_tls_.size();
  for (const DataClient& one : data_) calls += one.calls();
  return calls;
}

Task<void> BulkCalls::drained() {
  for (DataClient& one : data_) co_await one.drained();
}

}  // namespace covey
