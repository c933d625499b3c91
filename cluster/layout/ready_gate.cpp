#include "cluster/layout/ready_gate.h"

namespace covey {

Task<Result<PeerMessage>> ReadyGate::serve(NodeId from, PeerMessage request) {
  std::string refused = cluster_.standing().refusal(from);
  if (!refused.empty()) co_return fail(ErrorCode::kUnavailable, std::move(refused));
  co_return co_await inner_.serve(from, std::move(request));
}

}  // namespace covey
