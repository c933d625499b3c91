#include "store/sync/sync_peers.h"

#include "proto/protocol.h"
#include "store/quorum/gather.h"

namespace covey {
namespace {

constexpr size_t kPulledRowsMin = 4, kPulledRowsAtFirst = 32;
// Requests wait while the rows of one answer are merged.
constexpr size_t kPulledRowsBesideClients = 64;
constexpr Duration kSyncRestMax = std::chrono::milliseconds(500);
constexpr Duration kPullTime = std::chrono::milliseconds(80);  // beyond the round trip

}  // namespace

Result<Replicas> SyncPeers::place(PartitionId partition) const {
  std::shared_ptr<const LayoutState> layout = topology_.layout();
  if (!layout || partition >= layout->current.partitions())
    return fail(ErrorCode::kInvalid, "the partition does not exist in the layout");
  Replicas at = replicas_of(topology_, partition);
  if (!at.self_in) return fail(ErrorCode::kInvalid, "this node is not a replica of the partition");
  return at;
}

Task<Result<SyncReply>> SyncPeers::ask(NodeId node, SyncRequest request, TimePoint deadline) {
  const uint32_t epoch = request.epoch;
  PeerMessage message;
  message.head = encode_sync(request);
  auto raw = co_await peers_.call(node, PeerService::kSync, std::move(message), deadline);
  if (!raw) {
    // What is wrong with the other one's disk must not read as if it were wrong with this one's.
    const bool theirs =
        raw.is(ErrorCode::kCorrupt) || raw.is(ErrorCode::kNoSpace) || raw.is(ErrorCode::kIo);
    co_return fail(theirs ? ErrorCode::kUnavailable : raw.code(), raw.error().message);
  }
  CO_TRY(SyncReply reply, decode_sync_reply(raw->head));
  if (reply.epoch_differs || reply.epoch != epoch)
    co_return fail(ErrorCode::kUnavailable, "the other replica is using a different layout epoch");
  co_return std::move(reply);
}

void SyncPeers::tell_reconnected(NodeId node) {
  if (topology_.layout()->level < kSlowLinesLevel) return;
  SyncRequest hint;
  hint.verb = SyncVerb::kReconnected;
  peers_.tell(node, PeerService::kSync, encode_sync(hint));
}

Task<void> SyncPeers::rest_since(TimePoint began) {
  const TimePoint now = runtime_.clock.now();
  const Duration worked =
      std::max(now - began - distance_of(topology_).round_trip, Duration::zero());
  const Duration rest = runtime_.disk.budget().charge(Work::kRows, worked, now);
  if (rest == Duration::zero()) co_return;
  rested_at_ = std::min(std::max(rested_at_ + worked, now) + rest, now + kSyncRestMax);
  co_await runtime_.clock.sleep(rested_at_ - now);
}

size_t SyncPeers::rows_to_pull(const NodeId& node) const {
  const auto known = rows_to_pull_.find(node);
  const size_t rows = known == rows_to_pull_.end() ? kPulledRowsAtFirst : known->second;
  const bool has_clients = runtime_.disk.budget().has_clients(runtime_.clock.now());
  return has_clients ? std::min(rows, kPulledRowsBesideClients) : rows;
}

void SyncPeers::pull_took(const NodeId& node, size_t rows, Duration took) {
  const Duration busy = std::max(took - topology_.round_trip(node), Duration(1));
  const size_t fitting = rows * static_cast<size_t>(kPullTime.count()) / busy.count();
  const size_t before = rows_to_pull(node);
  // A short last answer that was quick says nothing of longer ones.
  if (rows < before && fitting >= rows) return;
  rows_to_pull_[node] = std::clamp(fitting, kPulledRowsMin, std::min(2 * before, kSyncPlacesMax));
}

Task<std::vector<SyncPeers::Answer>> SyncPeers::ask_others(Replicas at, SyncRequest request,
                                                           TimePoint deadline) {
  const auto ask_one = [&](const NodeId& node) { return ask(node, request, deadline); };
  auto replies = co_await ask_each<Result<SyncReply>>(at.others, ask_one);
  std::vector<Answer> told;
  for (auto& one : replies.answers())
    if (one.reply) told.push_back({one.from, std::move(*one.reply)});
  co_return told;
}

}  // namespace covey
