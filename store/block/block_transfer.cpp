#include "store/block/block_transfer.h"

#include <algorithm>

#include "base/core/crc32c.h"
#include "store/quorum/gather.h"
#include "store/quorum/replicas.h"

namespace covey {
namespace {

// At a peer, for the copies of one sender, however many nodes there are.
constexpr size_t kSendingBytesMin = 2 * kMiB;
constexpr Duration kBringTimeout = std::chrono::seconds(10);
constexpr Duration kDoubtAnswer = std::chrono::milliseconds(1000);

// A question that is answered by one byte for each block.
Task<Result<std::vector<Holding>>> ask_of_each(Peers& peers, NodeId node, BlockMessageKind kind,
                                               PartitionId home, std::vector<BlockId> ids,
                                               TimePoint deadline) {
  BlockMessage message;
  message.kind = kind;
  message.home = home;
  size_t asked = ids.size();
  message.ids = std::move(ids);
  PeerMessage request;
  request.head = encode_block_message(message);
  CO_TRY(PeerMessage reply,
         co_await peers.call(node, PeerService::kBlock, std::move(request), deadline));
  if (reply.head.size() != asked) co_return fail(ErrorCode::kInvalid, "an answer of wrong length");
  std::vector<Holding> answers;
  for (char c : reply.head) answers.push_back(static_cast<Holding>(c));
  co_return answers;
}

Status covered_by(std::string_view answer) {
  if (answer.empty() || is_covered(static_cast<Holding>(answer[0]))) return {};
  return fail(ErrorCode::kConflict, "the node still has to compute its share of a coded block");
}

}  // namespace

BlockTransfer::BlockTransfer(Runtime runtime, MemoryBudget& memory, Peers& peers,
                             const Topology& topology, SegmentStore& segments)
    : runtime_(runtime),
      memory_(memory),
      peers_(peers),
      topology_(topology),
      segments_(segments),
      arrivals_(runtime.clock) {}

Task<Result<BlockList>> BlockTransfer::list_at(NodeId node, PartitionId home,
                                               std::optional<BlockId> after, size_t limit,
                                               TimePoint deadline, BlockMessageKind kind) {
  BlockMessage message;
  message.kind = kind;
  message.home = home;
  message.after = after;
  message.limit = static_cast<uint32_t>(limit);
  message.epoch = topology_.layout()->epoch;
  PeerMessage request;
  request.head = encode_block_message(message);
  CO_TRY(PeerMessage reply,
         co_await peers_.call(node, PeerService::kBlock, std::move(request), deadline));
  co_return decode_block_list(reply.head);
}

Task<Result<std::vector<Holding>>> BlockTransfer::held_at(NodeId node, PartitionId home,
                                                          std::vector<BlockId> ids,
                                                          TimePoint deadline) {
  return ask_of_each(peers_, node, BlockMessageKind::kHas, home, std::move(ids), deadline);
}

Task<Result<bool>> BlockTransfer::refused_at(NodeId node, BlockKey key, TimePoint deadline) {
  std::vector<BlockId> one;
  one.push_back(key.id);
  CO_TRY(std::vector<Holding> refused,
         co_await ask_of_each(peers_, node, BlockMessageKind::kRefused, key.home, std::move(one),
                              deadline));
  co_return refused[0] == Holding::kHas;
}

Task<Result<FetchedBlock>> BlockTransfer::fetch(NodeId from, BlockKey key, TimePoint deadline) {
  BlockMessage ask;
  ask.kind = BlockMessageKind::kFetch;
  ask.home = key.home;
  ask.id = key.id;
  PeerMessage request;
  request.head = encode_block_message(ask);
  request.body_back = true;
  CO_TRY(PeerMessage reply,
         co_await peers_.call(from, PeerService::kBlock, std::move(request), deadline));
  CO_TRY(BlockMessage message, decode_block_message(reply.head));
  std::vector<uint32_t> crcs = chunk_crcs_of(reply.body.view());
  if (message.id != key.id || message.home != key.home ||
      whole_crc(crcs, reply.body.size()) != message.crc)
    co_return fail(ErrorCode::kUnavailable, "a block changed on its way");
  FetchedBlock fetched{key, std::move(message.owner), std::move(reply.body), std::move(crcs)};
  co_return fetched;
}

Task<Status> BlockTransfer::keep(FetchedBlock fetched) {
  WriteBatch no_debt;  // who gave it has it, and the others look for themselves
  co_return co_await segments_.put(fetched.key, std::move(fetched.owner),
                                   std::move(fetched.payload), std::move(no_debt),
                                   std::move(fetched.chunk_crcs));
}

Task<Status> BlockTransfer::bring(BlockKey key, NodeId node) {
  BlockMessage ask;
  ask.kind = BlockMessageKind::kHas;
  ask.home = key.home;
  ask.id = key.id;  // so that nobody else sends it meanwhile
  ask.ids.push_back(key.id);
  PeerMessage question;
  question.head = encode_block_message(ask);
  CO_TRY(PeerMessage held, co_await peers_.call(node, PeerService::kBlock, std::move(question),
                                                runtime_.clock.after(kBringTimeout)));
  if (held.head.size() != 1) co_return fail(ErrorCode::kInvalid, "an answer of wrong length");
  if (static_cast<Holding>(held.head[0]) != Holding::kLacks) co_return covered_by(held.head);
  CO_TRY(auto record, co_await segments_.read_record(key));
  BlockMessage message;
  message.kind = BlockMessageKind::kPut;
  message.home = key.home;
  message.id = key.id;
  message.owner = std::move(record.first.owner);
  message.crc = crc32c(record.second.view());
  PeerMessage push;
  push.head = encode_block_message(message);
  push.body = std::move(record.second);
  TimePoint until = runtime_.clock.after(kBringTimeout);
  CO_TRY(MemoryLease turn, co_await sending_to(node).acquire(push.body.size(), until));
  auto pushed = co_await peers_.call(node, PeerService::kBlock, std::move(push), until);
  if (pushed.is(ErrorCode::kStale)) co_return Status();
  if (!pushed) co_return tl::unexpected<Error>(std::move(pushed).error());
  co_return covered_by(pushed->head);
}

MemoryShare& BlockTransfer::sending_to(NodeId node) {
  size_t members = topology_.layout()->current.members.size();
  size_t limit =
      std::max(kSendingBytesMin, memory_.copies.limit() / std::max<size_t>(1, members - 1));
  std::unique_ptr<MemoryShare>& share = sending_[node];
  if (!share) share = std::make_unique<MemoryShare>(runtime_.loop, runtime_.clock, limit);
  if (share->limit() != limit) share->set_limit(limit);
  return *share;
}

Level BlockTransfer::sending() const {
  uint64_t sending = 0, limit = kBlockBytes;
  for (const auto& [node, share] : sending_) {
    if (share->used() < sending) continue;
    sending = share->used(), limit = std::max(share->limit(), kBlockBytes);  // or one alone
  }
  return {"memory_sending_bytes", sending, limit};
}

Task<std::vector<NodeId>> BlockTransfer::who_answers(std::vector<NodeId> nodes, BlockKey key) {
  Scope scope;
  Gather<Result<std::vector<Holding>>> asked;
  const std::vector<BlockId> ids(1, key.id);
  const TimePoint until = runtime_.clock.after(kDoubtAnswer);
  for (const NodeId& node : nodes)
    if (node != peers_.self()) asked.ask(scope, node, held_at(node, key.home, ids, until));
  co_await scope.join();
  std::vector<NodeId> there = asked.who([](const Result<std::vector<Holding>>& held) {
    return !held.is(ErrorCode::kTimeout) && !held.is(ErrorCode::kUnavailable);
  });
  if (has_node(nodes, peers_.self())) there.push_back(peers_.self());
  co_return there;
}

}  // namespace covey
