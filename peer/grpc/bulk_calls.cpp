#include "peer/grpc/bulk_calls.h"

#include "base/core/node_names.h"

namespace covey {

Task<Result<BulkMessage>> BulkCalls::call(const Routes::Opened& route, BulkMessage request,
                                          bool sealed, TimePoint deadline) {
  if (!sealed || !options_.enabled || !data_.want(route.address))
    co_return co_await call_in_tls(*route.channels, std::move(request), deadline);
  const size_t bytes = request.body.size();
  CO_TRY(BulkMessage reply, co_await data_.call(std::move(request), deadline));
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
  co_return fail(ErrorCode::kTimeout, "node " + node_name(peer_) + " did not answer in time");
}

void BulkCalls::end() {
  for (BulkCall* call : in_tls_) call->cancel();
  data_.reset();
}

}  // namespace covey
