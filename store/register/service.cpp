#include "store/register/service.h"

#include <utility>

#include "base/core/seeded_bug.h"
#include "store/meta/node_rows.h"
#include "store/register/attachments.h"

namespace covey {

namespace {

struct Counted {  // one of a bounded number
  explicit Counted(size_t& count) : count_(count) { ++count_; }
  ~Counted() { --count_; }
  Counted(const Counted&) = delete;
  Counted& operator=(const Counted&) = delete;
  size_t& count_;
};

Reply refuse(ErrorCode code, std::string message) {
  return refusal(Error{code, std::move(message), {}}).reply;
}

// For a node that is asked under other circumstances than its own.
Reply other(Answer answer, uint32_t epoch) {
  Reply reply;
  reply.answer = answer;
  reply.epoch = epoch;
  return reply;
}

Reply reply_of(Result<std::string> result) {
  if (result.is(ErrorCode::kStale)) return other(Answer::kStale, 0);
  if (!result) return refusal(result.error()).reply;
  Reply reply;
  reply.text = std::move(*result);
  return reply;
}

Mutation take_mutation(OperationFields& request) {
  Mutation mutation;
  mutation.operation = request.operation;
  mutation.body = std::move(request.body);
  mutation.fence = request.fence;
  return mutation;
}

// Sends kStored for a proposal. It is a call, because a hint would wait for the next frame.
auto stored_notifier(ReplicaCalls& calls, const NodeId& gateway, const ProposeRequest& proposal) {
  return [&calls, gateway, key = proposal.key, boot = proposal.from_boot, number = proposal.number](
             const Rank& rank, const std::string& reply, NodeMask named) {
    // The gateway sees only its own replica and this one. Another lease holder may lack the row.
    const auto at = calls.replicas(key.partition);
    if (!(at && (*at)->covers(named, {gateway})) && !SEEDED_BUG("lease-early-answer")) return;
    StoredRequest notice;
    notice.key = key;
    notice.from_boot = boot, notice.number = number;
    notice.rank = rank, notice.reply = reply;
    Replies unheard;
    calls.ask(unheard, gateway, encode_request(notice), calls.within(kFailOverAfter));
  };
}

// This start's boot epoch, durable.
Task<Result<uint32_t>> raise_boot(Kv& kv) {
  CO_TRY(std::optional<KvValue> stored, kv.get(node_row_key(kRegisterBootRow)));
  uint32_t boot = 0;
  if (stored) {
    Reader r(stored->bytes);
    boot = r.u32();
    if (!r.done())
      co_return fail(ErrorCode::kCorrupt, "corrupt metadata record: invalid restart counter");
  }
  if (boot == 0 || !SEEDED_BUG("register-boot-reused")) ++boot;
  std::string value;
  Writer w(value);
  w.u32(boot);
  WriteBatch batch;
  batch.put(node_row_key(kRegisterBootRow), std::move(value));
  batch.use_reserve();  // a node must start on a full disk, too
  CO_TRY_STATUS(co_await kv.write(std::move(batch)));
  co_return boot;
}

}  // namespace

RegisterService::RegisterService(Runtime& runtime, Kv& kv, Topology& topology, Peers& peers,
                                 std::vector<const RegisterTable*> tables, uint32_t boot)
    : clock_(runtime.clock),
      kv_(kv),
      tables_(tables),
      boot_(boot),
      placement_(topology),
      holdings_(tables_, topology.self(), boot),
      grants_(clock_, kv, placement_, scope_),
      replica_(runtime, kv, tables_, placement_, holdings_, grants_),
      calls_(runtime, topology, peers, placement_, replica_, holdings_, scope_),
      near_(calls_),
      notices_(clock_, placement_, peers, replica_, scope_),
      fences_(calls_, scope_),
      recorder_(clock_, tables_, holdings_),
      holder_(calls_, replica_, holdings_, notices_, tables_, recorder_),
      streams_(calls_, replica_, holdings_, holder_),
      router_(calls_, near_, peers, replica_, holder_, topology, boot),
      reader_(calls_, replica_, holdings_, notices_, router_, tables_),
      ranges_(calls_, reader_),
      leases_(calls_, replica_, kv, scope_, boot),
      local_reads_(calls_, near_, leases_, reader_, ranges_) {
  // A row above the rank that a proposal names would leave the proposal's outcome unknown.
  replica_.on_chosen = [this](const RegisterKey& key, const Rank& rank) {
    const RegisterTable* table = tables_.find(key.table);
    if (table && !table->joins()) router_.heard(key.partition, rank);
  };
}

Task<Result<std::unique_ptr<RegisterService>>> RegisterService::open(
    Runtime& runtime, Kv& kv, Topology& topology, Peers& peers,
    std::vector<const RegisterTable*> tables) {
  CO_TRY(uint32_t boot, co_await raise_boot(kv));
  co_return std::unique_ptr<RegisterService>(
      new RegisterService(runtime, kv, topology, peers, std::move(tables), boot));
}

Task<void> RegisterService::stop() {
  scope_.request_stop();
  leases_.set_enabled(false);
  co_await scope_.join();
}

// ---- for this node

Task<Result<std::string>> RegisterService::mutate(RegisterKey key, Mutation mutation,
                                                  TimePoint deadline) {
  if (in_flight_ >= kRegisterCallsMax || scope_.stop_requested())
    co_return fail(ErrorCode::kOverloaded, "too many writes are in progress; try again");
  Counted counted(in_flight_);
  co_return co_await router_.mutate(std::move(key), std::move(mutation),
                                    calls_.allowing_for_distance(deadline));
}

Task<Result<ReadResult>> RegisterService::read(RegisterKey key, bool with_inline, Fence fence,
                                               TimePoint deadline) {
  return reader_.read(std::move(key), with_inline, fence, calls_.allowing_for_distance(deadline));
}

Task<Result<RangePage>> RegisterService::range(RangeQuery query, TimePoint deadline) {
  deadline = calls_.allowing_for_distance(deadline);
  if (local_reads_.applies(query.mode)) return local_reads_.range(std::move(query), deadline);
  return ranges_.range(std::move(query), deadline);
}

Task<Result<ReadResult>> RegisterService::read_as(ReadMode mode, RegisterKey key, bool with_inline,
                                                  Fence fence, TimePoint deadline) {
  deadline = calls_.allowing_for_distance(deadline);
  if (local_reads_.applies(mode))
    return local_reads_.read(mode, std::move(key), with_inline, fence, deadline);
  return reader_.read(std::move(key), with_inline, fence, deadline);
}

Task<Status> RegisterService::put_attachments(PartitionId partition, std::vector<Attachment> rows,
                                              Fence fence, TimePoint deadline) {
  return covey::put_attachments(calls_, partition, std::move(rows), fence, deadline);
}

Task<Result<std::string>> RegisterService::read_attachment(PartitionId partition, VersionId owner,
                                                           std::string suffix, TimePoint deadline) {
  return covey::read_attachment(calls_, partition, owner, std::move(suffix), deadline);
}

Task<Status> RegisterService::fence(PartitionId partition, Fence fence, TimePoint deadline) {
  return fences_.raise(partition, fence, deadline);
}

// A ping's answer tells the time.
Task<Result<std::vector<WallTime>>> RegisterService::clocks(PartitionId partition,
                                                            TimePoint deadline) {
  CO_TRY(ReplicasRef at, calls_.replicas(partition));
  const std::string ping = encode_request(PingRequest());
  Replies replies;
  for (const NodeId& node : at->others) calls_.ask(replies, node, ping, deadline);
  while (true) {
    std::vector<NodeId> told;
    std::vector<WallTime> clocks;
    if (at->self_in) told.push_back(calls_.self()), clocks.push_back(clock_.wall_now());
    for (const auto& [node, reply] : replies.answers()) {
      if (!said_yes(reply) || !reply.text) continue;
      Reader r(*reply.text);
      clocks.push_back({static_cast<int64_t>(r.u64())});
      told.push_back(node);
    }
    if (at->sets.quorum(told)) co_return clocks;
    const bool more = co_await calls_.more(replies, deadline);
    if (!more) co_return std::unexpected<Error>(no_quorum());
  }
}

Result<Registers::LocalState> RegisterService::local(const RegisterKey& key) {
  LocalState state;
  TRY(std::optional<KvValue> stored, kv_.get(register_store_key(key)));
  // A row that was here and is not was a tombstone, collected when all had it.
  state.committed = true;
  if (!stored) return state;
  TRY(EntryView view, view_entry(stored->bytes));
  state.committed = view.committed;
  if (!view.tombstone) state.row = std::string(view.row);
  return state;
}

Task<Status> RegisterService::settle_key(RegisterKey key, Rank above, TimePoint deadline) {
  return router_.settle(std::move(key), above, deadline);
}

Levels RegisterService::levels() const {
  return {{"register_calls", in_flight_, kRegisterCallsMax},
          {"register_key_queue", holder_.longest_queue(), kKeyQueueMax},
          {"register_learnt_keys", holdings_.learnt.size(), kLearntKeysMax, false},
          {"register_fences_owed", fences_.owed(), kFencesOwedMax, false},
          {"register_commit_notices", notices_.waiting(), kNoticesFlush, false}};
}

// ---- for other nodes

Task<Result<PeerMessage>> RegisterService::serve(NodeId from, PeerMessage message) {
  PeerMessage out;
  CO_TRY(const std::unique_ptr<Request> request, decode_request(message.head));
  Reply reply;
  switch (request->verb()) {
    case Verb::kPing: {
      Writer w(reply.text.emplace());
      w.u64(static_cast<uint64_t>(clock_.wall_now().ms));
      break;
    }
    case Verb::kCommitted:
      for (const CommitNotice& notice : request->as<CommittedRequest>().notices)
        holdings_.heard(notice.key, notice.rank.ballot);
      co_await replica_.load(*request, kNoDeadline);
      replica_.mark_committed(request->as<CommittedRequest>().notices);
      co_return out;  // nobody waits for an answer
    case Verb::kStored:
      if (request->as<StoredRequest>().from_boot == boot_)
        co_await router_.far().stored(from, request->as<StoredRequest>());
      break;
    case Verb::kLease: reply = co_await grants_.grant(from, request->as<LeaseRequest>()); break;
    case Verb::kForget: leases_.forget(request->key.partition); break;
    case Verb::kPropose:
      reply = co_await serve_proposal(from, request->as<ProposeRequest>());
      break;
    default: reply = co_await serve_placed(from, *request);
  }
  out.head = encode_reply(reply);
  co_return out;
}

Task<Reply> RegisterService::serve_proposal(NodeId from, ProposeRequest& request) {
  if (request.to_boot != boot_) co_return other(Answer::kBoot, boot_);
  const uint32_t boot = request.from_boot;
  const uint64_t number = request.number;
  ProposalBook::Meeting met = proposed_.meet(from, boot, number);
  if (!met.served) co_return refuse(ErrorCode::kTimeout, "the forwarded write request has expired");
  if (!met.first && SEEDED_BUG("register-proposal-twice"))
    co_return co_await serve_placed(from, request);
  if (met.first) {
    Reply reply = co_await serve_placed(from, request);
    proposed_.finish(from, boot, number, met.served, reply);
    co_return reply;
  }
  TimePoint until = clock_.after(std::chrono::milliseconds(request.budget_ms));
  bool ended = co_await met.served->done.wait_until(clock_, until);
  if (!ended) co_return refuse(ErrorCode::kTimeout, "the forwarded write is still in progress");
  co_return *met.served->reply;
}

Task<Reply> RegisterService::serve_placed(NodeId from, Request& request) {
  const AcceptRequest* accept =
      request.verb() == Verb::kAccept ? &request.as<AcceptRequest>() : nullptr;
  const bool awaits_block = accept && accept->guard.block;
  // Replica::answer loads for the others.
  if (awaits_block || request.verb() == Verb::kConfirm || request.verb() == Verb::kReadLeased) {
    const bool loaded = co_await replica_.load(request, clock_.after(kDiskPatience));
    if (!loaded)
      co_return refuse(ErrorCode::kUnavailable, "a metadata disk is responding too slowly");
  }
  if (awaits_block && !replica_.is_overtaken(*accept)) {
    const bool stored =
        co_await replica_.completes_quorum(request.key.partition, *accept->guard.block);
    if (!stored) co_return refusal(block_late().error()).reply;
  }
  const bool writes = accept || request.verb() == Verb::kPropose;
  if (writes && replica_.behind()) co_await replica_.relief(clock_.after(kReliefMax));
  auto at = placement_.of(request.key.partition);
  if (!at || scope_.stop_requested())
    co_return refuse(ErrorCode::kUnavailable, "this node is not currently serving the partition");
  if (request.epoch != (*at)->epoch && !SEEDED_BUG("register-epoch-ignored"))
    co_return other(Answer::kEpoch, (*at)->epoch);
  if (!(*at)->self_in)
    co_return refuse(ErrorCode::kUnavailable, "this node is not a replica of the partition");
  switch (request.verb()) {
    case Verb::kPropose:
    case Verb::kLookUp:
    case Verb::kSettle: co_return co_await serve_holder(from, request);
    case Verb::kConfirm:
      co_return answer_confirmation(kv_, replica_.acceptor(), request.as<ConfirmRequest>());
    case Verb::kRevoke:
      co_return co_await grants_.revoke(*at, request.key.partition,
                                        request.as<RevokeRequest>().holders);
    case Verb::kReadLeased: {
      const auto& read = request.as<ReadLeasedRequest>();
      co_return leases_.read(read.key, read.want, read.fence);
    }
    case Verb::kRangeLeased: {
      auto range = convert_request<RangeRequest>(request.as<RangeLeasedRequest>());
      co_return co_await leases_.range(std::move(range));
    }
    case Verb::kAccept: leases_.count_write(request.key.partition); break;
    default: break;
  }
  co_return co_await replica_.answer(request);
}

Task<Reply> RegisterService::serve_holder(NodeId from, Request& request) {
  if (in_flight_ >= kRegisterCallsMax)
    co_return refuse(ErrorCode::kOverloaded, "too many writes are in progress; try again");
  Counted counted(in_flight_);
  const auto after_ms = [this](uint32_t ms) { return clock_.after(std::chrono::milliseconds(ms)); };
  if (request.verb() == Verb::kSettle) {
    const auto& settle = request.as<SettleRequest>();
    Status done = co_await holder_.settle(settle.key, settle.above, after_ms(settle.budget_ms));
    co_return done ? Reply() : refusal(done.error()).reply;
  }
  if (request.verb() == Verb::kLookUp) {
    auto& lost = request.as<LookUpRequest>();
    Mutation sought = take_mutation(lost);
    co_return reply_of(
        co_await holder_.find(lost.key, std::move(sought), lost.above, after_ms(lost.budget_ms)));
  }
  auto& proposal = request.as<ProposeRequest>();
  const PartitionId partition = proposal.key.partition;
  Mutation mutation = take_mutation(proposal);
  mutation.attachments = std::move(proposal.attachments);
  mutation.up_to = proposal.up_to, mutation.block = proposal.block, mutation.near = proposal.near;
  if (proposal.wants_stored) mutation.on_stored = stored_notifier(calls_, from, proposal);
  Reply reply = reply_of(co_await holder_.execute(std::move(proposal.key), std::move(mutation),
                                                  after_ms(proposal.budget_ms)));
  if (proposal.up_to && reply.answer == Answer::kYes) reply.floor = holdings_.last_rank(partition);
  if (reply.detail == kBallotAbove)
    reply.answer = Answer::kNack, reply.promised = holdings_.last_rank(partition).ballot;
  co_return reply;
}

}  // namespace covey
