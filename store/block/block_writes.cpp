#include "store/block/block_writes.h"

#include <algorithm>
#include <chrono>

#include "base/core/log.h"
#include "base/core/seeded_bug.h"
#include "proto/protocol.h"
#include "store/block/block_loads.h"
#include "store/block/segment_format.h"

namespace covey {
namespace {

constexpr Duration kLaterAfter = std::chrono::milliseconds(1000);  // then those behind are asked
// Who took a copy so recently need not be asked whether it answers.
constexpr Duration kRecently = std::chrono::milliseconds(1000);
// A slow link takes one block after the other. A copy counts as lost if the node has taken no copy
// within this time, or has taken one that was sent this much later.
constexpr Duration kStalledAfter = std::chrono::seconds(10);
// So much that only a line that is stuck loses against another one.
constexpr int kFirstToDiscount = 256;

bool succeeded(const Status& status) { return status.has_value(); }

}  // namespace

BlockWrites::BlockWrites(Runtime runtime, Scope& scope, MemoryBudget& memory, Peers& peers,
                         const Topology& topology, SegmentStore& segments, BlockTransfer& transfer,
                         BlockDebts& debts)
    : runtime_(runtime),
      scope_(scope),
      memory_(memory),
      peers_(peers),
      topology_(topology),
      segments_(segments),
      transfer_(transfer),
      debts_(debts),
      pace_(runtime.clock.now()) {}

void BlockWrites::send(std::vector<NodeId> nodes, const BlockMessage& message, const Blob& payload,
                       TimePoint deadline, const std::shared_ptr<Delivery>& delivery) {
  for (const NodeId& node : nodes)
    delivery->copies.ask(scope_, node, put_at(node, message, payload, deadline, delivery));
}

// Waits for its turn, in which the writer may give it up, then for the answer.
Task<Status> BlockWrites::send_copy(NodeId node, BlockMessage message, Blob payload,
                                    TimePoint deadline, std::shared_ptr<Delivery> delivery) {
  MemoryShare& share = transfer_.sending_to(node);
  std::optional<MemoryLease> turn = share.try_acquire(payload.size());
  if (!turn) {
    MemoryShare::Waiter waiter(payload.size());
    delivery->queued[node] = &waiter;
    Result<MemoryLease> waited = co_await share.acquire(waiter, deadline);
    delivery->queued.erase(node);
    CO_TRY(turn, std::move(waited));
  }
  const TimePoint left = delivery->left_at[node] = runtime_.clock.now();
  Turns& turns = turns_[node];
  const std::pair<TimePoint, uint64_t> name(left, ++copies_sent_);
  PieceOptions options{.urgency = {.bytes_after = delivery->place.bytes_after}};
  if (transfer_.lines().needs_pieces(node)) {
    delivery->in_pieces.push_back(node);
    if (transfer_.lines().is_slow(node)) options.on_sent = delivery->place.on_sent;
    options.is_wanted = [this, node, delivery] {
      return !delivery->left || (!delivery->failed && !transfer_.lines().is_slow(node));
    };
  } else {
    turns.emplace(name, std::move(*turn));
  }
  auto reply = co_await transfer_.send(node, std::move(message), std::move(payload), deadline,
                                       std::move(options));
  turns.erase(name);
  if (!reply) co_return std::unexpected<Error>(std::move(reply).error());
  end_lost_turns(node, left);
  co_return Status();
}

// Copies that count as lost would keep large blocks from their turn until their deadline.
void BlockWrites::end_lost_turns(const NodeId& node, TimePoint as_of) {
  Turns& turns = turns_[node];
  while (!turns.empty() && as_of - turns.begin()->first.first >= kStalledAfter)
    turns.erase(turns.begin());
}

// Copies that wait for their turn at a node that is behind would keep memory from new bodies: the
// node gets them later, from those who have them.
void BlockWrites::leave_behind(Delivery& delivery, bool all) {
  std::vector<NodeId> nodes;
  for (const auto& [node, waiter] : delivery.queued)
    if (all || trailing_.behind(node) || transfer_.lines().is_slow(node)) nodes.push_back(node);
  for (const NodeId& node : nodes) {
    // First the share: its new limit may give the copy its turn, which takes it out of `queued`.
    MemoryShare& share = transfer_.sending_to(node);
    auto found = delivery.queued.find(node);
    if (found != delivery.queued.end()) share.abandon(*found->second);
  }
}

Task<Status> BlockWrites::put_at(NodeId node, BlockMessage message, Blob payload,
                                 TimePoint deadline, std::shared_ptr<Delivery> delivery) {
  size_t bytes = payload.size();
  Status status;
  if (node == peers_.self()) {
    delivery->left_at[node] = runtime_.clock.now();
    const Arrivals::Storing storing(transfer_.arrivals(), {message.home, message.id});
    status = co_await debts_.put_here(std::move(message), std::move(payload));
  } else {
    status = co_await send_copy(node, std::move(message), std::move(payload), deadline, delivery);
  }
  if (status) {
    CopiesTaken& taken = copies_taken_[node];
    taken.at = runtime_.clock.now();
    taken.left = std::max(taken.left, delivery->left_at[node]);
    if (delivery->place.on_copy) delivery->place.on_copy(node);
  }
  if (delivery->left && !SEEDED_BUG("block-trailing-kept")) trailing_.remove(node, bytes);
  co_return status;
}

bool BlockWrites::may_still_take(const NodeId& node, const Delivery& delivery) const {
  const TimePoint now = runtime_.clock.now();
  if (now - delivery.began < kStalledAfter || has_node(delivery.in_pieces, node)) return true;
  if (transfer_.lines().is_moving(node, LineWay::kOut)) return true;
  auto taken = copies_taken_.find(node);
  if (taken == copies_taken_.end() || now - taken->second.at >= kStalledAfter) return false;
  auto left_at = delivery.left_at.find(node);
  return left_at == delivery.left_at.end() || taken->second.left - left_at->second < kStalledAfter;
}

// Whether a quorum of those that have the block, or may have it soon, answers. Those that have it
// are asked, too: what comes after the block needs a quorum that answers then.
Task<bool> BlockWrites::quorum_answers(ReplicaSets sets, std::vector<NodeId> have, BlockKey key,
                                       std::shared_ptr<Delivery> delivery) {
  const TimePoint recently = runtime_.clock.now() - kRecently;
  const std::vector<NodeId> waiting = delivery->copies.silent();
  for (const NodeId& node : waiting)
    if (may_still_take(node, *delivery)) have.push_back(node);
  std::vector<NodeId> there = co_await transfer_.who_answers(std::move(have), key);
  // Only copies to a node that answers count as lost here: more copies to a silent one would keep
  // memory from new bodies.
  const TimePoint now = runtime_.clock.now();
  for (const NodeId& node : there) {
    auto taken = copies_taken_.find(node);
    if (taken == copies_taken_.end() || now - taken->second.at >= kStalledAfter)
      end_lost_turns(node, now);
  }
  // A node that has stored this block meanwhile answers, too, and so does one that takes other
  // copies. A copy in pieces does not show that: it ends with its last lost piece, which may be
  // seconds after its answer.
  const std::vector<NodeId> stored = delivery->copies.who(succeeded);
  for (const NodeId& node : waiting) {
    auto taken = copies_taken_.find(node);
    bool takes = taken != copies_taken_.end() && taken->second.at >= recently &&
                 !has_node(delivery->in_pieces, node) && may_still_take(node, *delivery);
    if (takes || has_node(stored, node)) there.push_back(node);
  }
  co_return sets.quorum(there);
}

// Takes the arbiters out, and returns them, if the data nodes that are alive make a quorum.
std::vector<NodeId> BlockWrites::leave_out_arbiters(const ReplicaSets& sets,
                                                    std::vector<NodeId>& nodes) const {
  std::vector<NodeId> live, arbiters;
  if (!sets.has_arbiter()) return arbiters;
  for (const NodeId& node : nodes) {
    if (!sets.keeps_blocks(node))
      arbiters.push_back(node);
    else if (topology_.alive(node))
      live.push_back(node);
  }
  if (!sets.quorum(live)) return {};
  std::erase_if(nodes, [&](const NodeId& node) { return has_node(arbiters, node); });
  return arbiters;
}

// Takes those nodes out that are behind a slow line and that the quorum does not need, and returns
// them. Those stay that would have the block first.
std::vector<NodeId> BlockWrites::leave_out_slow(const ReplicaSets& sets, std::vector<NodeId>& nodes,
                                                size_t bytes,
                                                const std::optional<NodeId>& first_to) const {
  const Lines& lines = transfer_.lines();
  std::vector<NodeId> slow, spare;
  for (const NodeId& node : nodes)
    if (lines.is_slow(node)) slow.push_back(node);
  std::ranges::stable_sort(slow, std::greater(), [&](const NodeId& node) {
    // The uplinks of several sites together forward more.
    const auto full = forwards_full_until_.find(node);
    const bool is_full = full != forwards_full_until_.end() && runtime_.clock.now() < full->second;
    const Duration cost = lines.cost_of_sending(node, bytes) * (is_full ? 8 : 1);
    return std::pair(!topology_.alive(node), node == first_to ? cost / kFirstToDiscount : cost);
  });
  for (const NodeId& node : slow) {
    std::vector<NodeId> others = nodes;
    std::erase(others, node);
    if (sets.quorum(others)) nodes = std::move(others), spare.push_back(node);
  }
  return spare;
}

// Those that have the block, and those to which pieces move steadily.
std::vector<NodeId> BlockWrites::moving(const Delivery& delivery) const {
  std::vector<NodeId> nodes = delivery.copies.who(succeeded);
  bool any_moves = false;
  for (const NodeId& node : delivery.copies.silent()) {
    const bool moves = transfer_.lines().is_moving(node, LineWay::kOut);
    if (moves) nodes.push_back(node), any_moves = true;
  }
  if (!any_moves) nodes.clear();
  return nodes;
}

// Sends to the replicas that keep up, and to those that do not when a quorum needs them.
Task<Status> BlockWrites::await_quorum(ReplicaSets sets, BlockMessage message, Blob payload,
                                       TimePoint deadline, std::shared_ptr<Delivery> delivery) {
  std::vector<NodeId> now, later;
  for (const NodeId& node : sets.all()) (trailing_.behind(node) ? later : now).push_back(node);
  if (!sets.quorum(now)) now = sets.all(), later.clear();
  for (const NodeId& arbiter : leave_out_arbiters(sets, now)) later.push_back(arbiter);
  delivery->left_out = leave_out_slow(sets, now, payload.size(), delivery->place.first_to);
  later.insert(later.end(), delivery->left_out.begin(), delivery->left_out.end());
  send(std::move(now), message, payload, deadline, delivery);
  const Duration allowed = deadline - runtime_.clock.now();
  TimePoint patience = runtime_.clock.after(kLaterAfter);
  TimePoint doubt = runtime_.clock.after(kDoubtAfter);
  Gather<Status> copies = delivery->copies;
  Error last{ErrorCode::kUnavailable, "no replica responded", {}};
  size_t seen = 0;  // of the answers
  bool has_quorum = true;
  auto enough = [&] {
    std::vector<NodeId> have = copies.who(succeeded);
    return sets.quorum(have) || (SEEDED_BUG("block-one-copy") && !have.empty());
  };
  while (!enough()) {
    bool refused = false;
    for (; seen < copies.answers().size(); ++seen) {
      const Status& answer = copies.answers()[seen].reply;
      // A full disk is what the operator has to hear of, whoever else is down.
      if (!answer && last.code != ErrorCode::kNoSpace) last = answer.error();
      refused = refused || !answer;
    }
    if (refused) send(std::exchange(later, {}), message, payload, deadline, delivery);
    if (copies.complete() || (delivery->any && hopeless(*delivery))) break;
    if (!has_quorum) {  // checked here, so that refusals during the probe count
      last.message = "too few replicas are responding";
      break;
    }
    TimePoint until = std::min(deadline, later.empty() ? doubt : patience);
    bool answered = co_await copies.more(runtime_.clock, until);
    if (answered || seen < copies.answers().size()) continue;
    if (sets.quorum(moving(*delivery))) {
      patience = doubt = runtime_.clock.after(kLookAtPiecesEvery);
      deadline = runtime_.clock.after(allowed);
      debts_.postpone({message.home, message.id});
      continue;
    }
    if (!later.empty()) {
      send(std::exchange(later, {}), message, payload, deadline, delivery);
      continue;
    }
    if (waits_for_disks(sets, *delivery)) {
      doubt = runtime_.clock.after(kLookAtPiecesEvery);
      deadline = std::max(deadline, doubt);
      continue;
    }
    TimePoint now_is = runtime_.clock.now();
    if (now_is < doubt || now_is >= deadline) break;
    doubt = now_is + kDoubtAfter;  // from when they are asked: one may be cut off right after it
    has_quorum =
        co_await quorum_answers(sets, copies.who(succeeded), {message.home, message.id}, delivery);
  }
  if (enough()) co_return Status();
  if (delivery->any) {
    delivery->few = true;
    if (!copies.who(succeeded).empty()) co_return Status();
    if (!has_node(sets.all(), peers_.self()) && !topology_.is_gateway())
      co_return co_await debts_.put_here(std::move(message), std::move(payload));
  }
  bool known = last.code == ErrorCode::kNoSpace || last.code == ErrorCode::kOverloaded ||
               last.code == ErrorCode::kStale;
  co_return fail(known ? last.code : ErrorCode::kUnavailable,
                 "cannot write enough copies of a block: " + last.message);
}

// Whether the missing copies are on nodes that say that their disks are slow.
bool BlockWrites::waits_for_disks(const ReplicaSets& sets, const Delivery& delivery) const {
  if (runtime_.clock.now() - delivery.began >= kDiskPatience) return false;
  std::vector<NodeId> nodes = delivery.copies.who(succeeded);
  const bool has_none = nodes.empty();
  for (const NodeId& node : delivery.copies.silent()) {
    const Duration wait = topology_.disk_wait(node).any;
    if (wait > Duration(0) && wait < kDiskPatience) nodes.push_back(node);
  }
  return delivery.any ? has_none && !nodes.empty() : sets.quorum(nodes);
}

// There is a copy, and nobody who is worth waiting for has still to answer.
bool BlockWrites::hopeless(const Delivery& delivery) const {
  const std::vector<NodeId>& silent = delivery.copies.silent();
  return !delivery.copies.who(succeeded).empty() &&
         std::none_of(silent.begin(), silent.end(),
                      [this](const NodeId& node) { return topology_.alive(node); });
}

Task<Status> BlockWrites::put(PartitionId home, BlockId id, BlockOwner owner, Blob payload,
                              bool any, TimePoint deadline, PlaceInBody place) {
  Replicas replicas = replicas_of(topology_, home);
  BlockKey key{home, id};
  BlockMessage message;
  message.kind = BlockMessageKind::kPut;
  message.id = id;
  message.home = home;
  message.owner = std::move(owner);
  message.sealed = place.sealed;
  if (replicas.alone()) {
    WriteBatch no_debt;
    co_return co_await segments_.put(key, std::move(message.owner), std::move(payload),
                                     std::move(no_debt));
  }
  message.chunk_crcs = chunk_crcs_of(payload.view());
  message.crc = whole_crc(message.chunk_crcs, payload.size());
  size_t bytes = payload.size();
  trailing_.fit(memory_.bodies.limit());
  auto delivery = std::make_shared<Delivery>();
  delivery->any = any;
  delivery->place = std::move(place);
  delivery->began = runtime_.clock.now();
  Status written = co_await await_quorum(replicas.sets, std::move(message), std::move(payload),
                                         deadline, delivery);
  delivery->left = true, delivery->failed = !written;
  for (const NodeId& node : delivery->copies.silent()) trailing_.add(node, bytes);
  leave_behind(*delivery, !written);
  CO_TRY_STATUS(std::move(written));
  pace_.add(delivery->began, bytes);
  if (delivery->few) co_return Status();
  std::vector<NodeId> have = delivery->copies.who(succeeded);
  const bool slow_one_lacks_it = std::ranges::any_of(replicas.others, [&](const NodeId& node) {
    const bool slow = has_node(delivery->left_out, node) || transfer_.lines().is_slow(node);
    return slow && !has_node(have, node) && topology_.alive(node) &&
           replicas.sets.keeps_blocks(node);
  });
  if (slow_one_lacks_it)
    scope_.spawn(have_forwarded(std::move(have), key, static_cast<uint32_t>(bytes)));
  else if (replicas.sets.has_arbiter() || delivery->copies.asked() == replicas.all.size())
    scope_.spawn(await_rest(delivery->copies, std::move(replicas), key));
  co_return Status();
}

bool BlockWrites::is_paced(PartitionId home) const {
  Replicas replicas = replicas_of(topology_, home);
  (void)leave_out_arbiters(replicas.sets, replicas.all);
  std::erase_if(replicas.all, [this](const NodeId& node) {
    return transfer_.lines().holds_clients_back(node) || !topology_.alive(node);
  });
  return topology_.layout()->level >= kSlowLinesLevel && !replicas.sets.quorum(replicas.all);
}

// When every data node has the block nobody owes anything; otherwise the debts stay. They also stay
// where another layout has been adopted: its replicas may be others.
Task<void> BlockWrites::await_rest(Gather<Status> copies, Replicas replicas, BlockKey key) {
  co_await copies.rest();
  const std::vector<NodeId> have = copies.who(succeeded);
  for (const NodeId& node : replicas.all)
    if (!has_node(have, node) && replicas.sets.keeps_blocks(node)) co_return;
  debts_.announce_settled(key, replicas);
}

// Another site forwards the block if one has it, which spares this site's uplink.
Task<void> BlockWrites::have_forwarded(std::vector<NodeId> have, BlockKey key, uint32_t bytes) {
  BlockMessage message;
  message.kind = BlockMessageKind::kForward;
  message.home = key.home;
  message.id = key.id;
  message.size = bytes;
  std::ranges::stable_sort(have, {}, [this](const NodeId& node) {
    return std::pair(!transfer_.lines().is_slow(node), node != peers_.self());
  });
  for (const NodeId& node : have) {
    if (scope_.stop_requested()) break;
    PeerMessage request;
    request.head = encode_block_message(message);
    const auto taken = co_await peers_.call(node, PeerService::kBlock, std::move(request),
                                            runtime_.clock.after(kDoubtAfter));
    if (taken.is(ErrorCode::kOverloaded))
      forwards_full_until_[node] = runtime_.clock.after(kStalledAfter);
    if (!taken) continue;
    debts_.postpone(key);
    break;
  }
}

static Task<void> drop_abandoned(SegmentStore& segments, PartitionId home, VersionId version) {
  co_await load_version(segments.index(), home, version);
  const Status dropped = co_await segments.drop(home, version);
  if (!dropped)
    log_debug("cannot delete the blocks of a failed upload: {}", to_string(dropped.error()));
}

void BlockWrites::abandon(PartitionId home, VersionId version) {
  if (scope_.stop_requested()) return;
  const Replicas replicas = replicas_of(topology_, home);
  const std::string head = encode_block_message({BlockMessageKind::kAbandon, home, {version, 0}});
  for (const NodeId& node : replicas.others) peers_.tell(node, PeerService::kBlock, head);
  if (replicas.self_in) scope_.spawn(drop_abandoned(segments_, home, version));
}

}  // namespace covey
