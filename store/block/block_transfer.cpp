#include "store/block/block_transfer.h"

#include <algorithm>

#include "base/core/codec.h"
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
                                               TimePoint deadline, uint32_t epoch = 0) {
  BlockMessage message;
  message.kind = kind;
  message.home = home;
  message.epoch = epoch;
  size_t asked = ids.size();
  message.ids = std::move(ids);
  PeerMessage request;
  request.head = encode_block_message(message);
  CO_TRY(PeerMessage reply,
         co_await peers.call(node, PeerService::kBlock, std::move(request), deadline));
  if (reply.head.size() != asked) co_return fail(ErrorCode::kInvalid, "unexpected reply length");
  std::vector<Holding> answers;
  for (char c : reply.head) answers.push_back(static_cast<Holding>(c));
  co_return answers;
}

Task<Result<PeerMessage>> ask_about_no_block(Peers& peers, NodeId node, TimePoint deadline) {
  PeerMessage request;
  request.head = encode_block_message({BlockMessageKind::kHas});
  return peers.call(node, PeerService::kBlock, std::move(request), deadline);
}

Status covered_by(std::string_view answer) {
  if (answer.empty() || is_covered(static_cast<Holding>(answer[0]))) return {};
  return fail(ErrorCode::kConflict,
              "the node has not yet computed its shard of an erasure-coded block");
}

}  // namespace

BlockTransfer::BlockTransfer(Runtime runtime, Scope& scope, MemoryBudget& memory, Peers& peers,
                             const Topology& topology, SegmentStore& segments)
    : runtime_(runtime),
      memory_(memory),
      peers_(peers),
      topology_(topology),
      segments_(segments),
      arrivals_(runtime.clock),
      lines_(runtime.clock, scope, topology, std::bind_front(ask_about_no_block, std::ref(peers))),
      pieces_(runtime, peers, lines_, arrivals_) {}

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

Task<Result<std::vector<PlacedBlock>>> BlockTransfer::places_at(NodeId node,
                                                                std::vector<PlacedBlock> blocks,
                                                                TimePoint deadline) {
  BlockMessage message;
  message.kind = BlockMessageKind::kPlaces;
  message.home = blocks.front().key.home;
  for (const PlacedBlock& block : blocks) message.ids.push_back(block.key.id);
  PeerMessage request;
  request.head = encode_block_message(message);
  CO_TRY(const PeerMessage reply,
         co_await peers_.call(node, PeerService::kBlock, std::move(request), deadline));
  CO_TRY_STATUS(decode_places(reply.head, blocks));
  co_return blocks;
}

Task<Result<std::vector<Holding>>> BlockTransfer::held_at(NodeId node, PartitionId home,
                                                          std::vector<BlockId> ids,
                                                          TimePoint deadline) {
  return ask_of_each(peers_, node, BlockMessageKind::kHas, home, std::move(ids), deadline);
}

Task<Result<std::vector<Holding>>> BlockTransfer::verified_at(NodeId node, PartitionId home,
                                                              std::vector<BlockId> ids,
                                                              TimePoint deadline) {
  return ask_of_each(peers_, node, BlockMessageKind::kVerify, home, std::move(ids), deadline,
                     topology_.layout()->epoch);
}

Task<bool> BlockTransfer::is_on_data_nodes(BlockKey key) {
  const Replicas replicas = replicas_of(topology_, key.home);
  const std::vector<NodeId> nodes = replicas.sets.data_nodes();
  const std::vector<BlockId> one(1, key.id);
  for (const NodeId& node : nodes) {
    if (!topology_.alive(node)) co_return false;
    const auto held =
        co_await verified_at(node, key.home, one, runtime_.clock.after(kBringTimeout));
    if (!held || !is_covered(held->front())) co_return false;
  }
  co_return topology_.layout()->epoch == replicas.epoch;
}

Task<Result<std::vector<Holding>>> BlockTransfer::refused_at(NodeId node, PartitionId home,
                                                             std::vector<BlockId> ids,
                                                             TimePoint deadline) {
  return ask_of_each(peers_, node, BlockMessageKind::kRefused, home, std::move(ids), deadline);
}

Task<Result<PeerMessage>> BlockTransfer::call_whole(NodeId node, const BlockMessage& message,
                                                    Blob body, TimePoint deadline) {
  PeerMessage request;
  request.head = encode_block_message(message);
  request.body_back = message.kind != BlockMessageKind::kPut;
  request.body = std::move(body);
  request.sealed = message.sealed;
  const TimePoint began = runtime_.clock.now();
  auto reply = co_await peers_.call(node, PeerService::kBlock, std::move(request), deadline);
  // The time of a slow disk says nothing of the line.
  if (topology_.disk_wait(node).any == Duration(0))
    lines_.whole_body_took(node, runtime_.clock.now() - began);
  co_return reply;
}

Task<Result<std::string>> BlockTransfer::send(NodeId node, BlockMessage put, Blob payload,
                                              TimePoint deadline, PieceOptions options) {
  if (!payload.empty() && lines_.needs_pieces(node, options.urgency)) {
    options.patience = deadline - runtime_.clock.now();
    co_return co_await pieces_.send(node, std::move(put), std::move(payload), std::move(options));
  }
  CO_TRY(PeerMessage reply, co_await call_whole(node, put, std::move(payload), deadline));
  co_return std::move(reply.head);
}

Task<Result<Blob>> BlockTransfer::read(NodeId node, BlockMessage get, TimePoint deadline,
                                       std::function<bool()> is_wanted) {
  if (get.size > 0 && lines_.needs_pieces(node)) {
    PieceOptions options{{}, deadline - runtime_.clock.now(), std::move(is_wanted)};
    CO_TRY(PieceTransfer::Fetched fetched,
           co_await pieces_.fetch(node, std::move(get), std::move(options)));
    co_return std::move(fetched.bytes);
  }
  CO_TRY(PeerMessage reply, co_await call_whole(node, get, Blob(), deadline));
  Reader r(reply.head);
  const uint32_t crc = r.u32();
  if (!r.done() || reply.body.size() != get.size || crc32c(reply.body.view()) != crc)
    co_return fail(ErrorCode::kUnavailable, "a block was corrupted in transit");
  co_return std::move(reply.body);
}

Task<Result<FetchedBlock>> BlockTransfer::fetch(NodeId from, BlockKey key, TimePoint deadline,
                                                Urgency urgency, std::function<bool()> is_wanted,
                                                bool sealed) {
  BlockMessage ask;
  ask.sealed = sealed;
  ask.kind = BlockMessageKind::kFetch;
  ask.home = key.home;
  ask.id = key.id;
  if (lines_.needs_pieces(from, urgency)) {
    PieceOptions options{urgency, deadline - runtime_.clock.now(), std::move(is_wanted)};
    CO_TRY(PieceTransfer::Fetched got,
           co_await pieces_.fetch(from, std::move(ask), std::move(options)));
    FetchedBlock fetched{key, std::move(got.owner), std::move(got.bytes), {}};
    co_return fetched;
  }
  CO_TRY(PeerMessage reply, co_await call_whole(from, ask, Blob(), deadline));
  CO_TRY(BlockMessage message, decode_block_message(reply.head));
  std::vector<uint32_t> crcs = chunk_crcs_of(reply.body.view());
  if (message.id != key.id || message.home != key.home ||
      whole_crc(crcs, reply.body.size()) != message.crc)
    co_return fail(ErrorCode::kUnavailable, "a block was corrupted in transit");
  FetchedBlock fetched{key, std::move(message.owner), std::move(reply.body), std::move(crcs)};
  co_return fetched;
}

Task<Result<std::vector<FetchedBlock>>> BlockTransfer::fetch_group(NodeId from, PartitionId home,
                                                                   std::vector<BlockId> ids,
                                                                   TimePoint deadline) {
  BlockMessage ask;
  ask.kind = BlockMessageKind::kFetchGroup;
  ask.home = home;
  ask.ids = std::move(ids);
  CO_TRY(const PeerMessage reply, co_await call_whole(from, ask, Blob(), deadline));
  co_return decode_block_group(reply);
}

void BlockTransfer::note_client() {
  const TimePoint now = runtime_.clock.now();
  runtime_.disk.budget().note_client(now);
  if (now < next_client_hint_ || !topology_.layout()) return;
  next_client_hint_ = now + kClientsActiveFor / 2;
  BlockMessage hint;
  hint.kind = BlockMessageKind::kClientActive;
  for (const NodeId& node : all_members(topology_).others)
    if (topology_.alive(node)) peers_.tell(node, PeerService::kBlock, encode_block_message(hint));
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
  if (held.head.size() != 1) co_return fail(ErrorCode::kInvalid, "unexpected reply length");
  if (static_cast<Holding>(held.head[0]) != Holding::kLacks) co_return covered_by(held.head);
  CO_TRY(auto record, co_await segments_.read_record(key));
  BlockMessage message;
  message.kind = BlockMessageKind::kPut;
  message.home = key.home;
  message.id = key.id;
  message.owner = std::move(record.first.owner);
  message.crc = crc32c(record.second.view());
  TimePoint until = runtime_.clock.after(kBringTimeout);
  CO_TRY(MemoryLease turn, co_await sending_to(node).acquire(record.second.size(), until));
  PieceOptions options{.urgency = kInBackground};
  auto pushed = co_await send(node, std::move(message), std::move(record.second),
                              runtime_.clock.after(kBringTimeout), std::move(options));
  // Only the next question shows whether that refusal is final.
  if (pushed.is(ErrorCode::kStale)) co_return fail(ErrorCode::kConflict, pushed.error().message);
  if (!pushed) co_return std::unexpected<Error>(std::move(pushed).error());
  co_return covered_by(*pushed);
}

// Never more than the other node holds: the pieces of a block that waits for memory there would
// fill the line's window, and stop the block that has the memory.
size_t BlockTransfer::sending_limit() const {
  const auto layout = topology_.layout();
  size_t senders = layout->current.members.size() - 1;
  for (const GatewayNode& gateway : layout->gateways)
    senders += topology_.alive(gateway.id) ? 1 : 0;
  const size_t all = memory_.copies.limit();
  return std::max(std::min(kSendingBytesMin, all), all / std::max<size_t>(1, senders));
}

MemoryShare& BlockTransfer::sending_to(NodeId node) {
  const size_t limit = sending_limit();
  auto& [share, former_limit] = sending_[node];
  if (!share) share = std::make_unique<MemoryShare>(runtime_.loop, runtime_.clock, limit);
  if (former_limit > 0 && share->used() <= share->limit()) former_limit = 0;
  if (share->limit() != limit) {
    former_limit = std::max(former_limit, share->limit());
    share->set_limit(limit);
  }
  return *share;
}

Level BlockTransfer::sending() const {
  uint64_t sending = 0, limit = kBlockBytes;
  for (const auto& [node, to] : sending_) {
    if (to.share->used() < sending) continue;
    sending = to.share->used();
    limit = std::max({to.share->limit(), to.former_limit, kBlockBytes});  // or one block alone
  }
  return {"memory_sending_bytes", sending, limit};
}

Task<std::vector<NodeId>> BlockTransfer::who_answers(std::vector<NodeId> nodes, BlockKey key) {
  const std::vector<BlockId> ids;  // none, so that the answer needs no disk
  const TimePoint until = runtime_.clock.after(kDoubtAnswer + distance_of(topology_).beyond_usual);
  const bool includes_self = std::erase(nodes, peers_.self()) > 0;
  const auto ask = [&](const NodeId& node) { return held_at(node, key.home, ids, until); };
  const auto asked = co_await ask_each<Result<std::vector<Holding>>>(std::move(nodes), ask);
  std::vector<NodeId> there = asked.who([](const Result<std::vector<Holding>>& held) {
    return !held.is(ErrorCode::kTimeout) && !held.is(ErrorCode::kUnavailable);
  });
  if (includes_self) there.push_back(peers_.self());
  co_return there;
}

}  // namespace covey
