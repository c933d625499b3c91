#include "store/register/near_replica.h"

namespace covey {

static constexpr Duration kNearAnswersWithin = std::chrono::milliseconds(50);

std::optional<NodeId> NearReplica::find(const Replicas& at) const {
  if (at.self_in) return calls_.self();
  for (const NodeId& node : at.all)
    if (calls_.healthy(node) && !is_far(calls_.topology(), node)) return node;
  return std::nullopt;
}

Task<std::optional<Reply>> NearReplica::ask(NodeId node, const Request& request) {
  const TimePoint until = calls_.clock().after(kNearAnswersWithin);
  Replies replies;
  if (node == calls_.self())
    calls_.ask_self(replies, request);
  else
    calls_.ask(replies, node, encode_request(request), until);
  co_await calls_.more(replies, until);
  if (replies.who(said_yes).empty()) co_return std::nullopt;
  co_return std::move(replies.answers().front().reply);
}

std::optional<NodeId> NearReplica::holder(PartitionId partition) const {
  const auto at = calls_.replicas(partition);
  if (!at || !is_quorum_far(calls_.topology(), **at) || !find(**at)) return std::nullopt;
  return calls_.first(**at);
}

Task<std::optional<std::string>> NearReplica::guess(RegisterKey key) {
  const auto at = calls_.replicas(key.partition);
  if (!at || !is_quorum_far(calls_.topology(), **at)) co_return std::nullopt;
  const std::optional<NodeId> near = find(**at);
  if (!near) co_return std::nullopt;
  ReadRequest request;
  request.epoch = (*at)->epoch;
  request.key = std::move(key);
  request.want = Want::kRow;
  std::optional<Reply> reply = co_await ask(*near, request);
  if (!reply || !reply->present || reply->entry.tombstone) co_return std::nullopt;
  co_return std::move(reply->entry.row);
}

}  // namespace covey
