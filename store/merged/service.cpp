#include "store/merged/service.h"

namespace covey {
namespace {

Registers::LocalState local_state(std::optional<std::string> row) {
  Registers::LocalState state;
  state.row = std::move(row);
  state.committed = true;
  return state;
}

}  // namespace

MergedRows::MergedRows(Runtime runtime, Kv& kv, RegisterService& registers,
                       const Topology& topology, Peers& peers)
    : runtime_(runtime),
      kv_(kv),
      topology_(topology),
      self_(peers.self()),
      clock_(runtime.clock, self_),
      local_(runtime, kv, registers, topology, clock_, self_),
      calls_(runtime, topology, peers, local_),
      delivery_(runtime, kv, topology, local_, calls_, self_),
      writes_(runtime, kv, topology, clock_, local_, calls_, delivery_) {}

MergedRows::Progress MergedRows::progress() const {
  Progress now;
  now.hints = local_.hints(), now.owed = delivery_.owed();
  now.handed_over = delivery_.handed_over();
  now.clock_ahead = clock_.ahead();
  now.fewer_copies = writes_.fewer_copies();
  return now;
}

Levels MergedRows::levels() const {
  return {{"available_calls", calls_.under_way(), kMergedCallsMax},
          {"available_rows_owed", delivery_.owed(), kOwedMax, false},
          {"available_answers_kept", writes_.remembered(), kServedMax, false}};
}

// The encoded MergedRow.
Result<Registers::LocalState> MergedRows::local(const RegisterKey& key) {
  TRY(LocalRows::Known here, local_.known(key, replicas_of(topology_, key.partition)));
  if (!here.stored && here.row.context.empty()) return local_state(std::nullopt);
  return local_state(encode_merged(here.row));
}

Task<Status> MergedRows::spread(RegisterKey key, TimePoint deadline) {
  MergedRequest question;
  question.key = key;
  CO_TRY(MergedCalls::Gathered seen, co_await calls_.gather(std::move(question), deadline));
  co_await local_.load(key);
  for (const MergedReply& reply : seen.replies)
    for (const MergedItem& item : reply.items) co_await local_.load(key, item.row);
  Replicas at = replicas_of(topology_, key.partition);
  CO_TRY(LocalRows::Known here, local_.known(key, at));
  for (const MergedReply& reply : seen.replies) {
    for (const MergedItem& item : reply.items) {
      CO_TRY(MergedRow other, decode_merged(item.row));
      here.row.join(other);
    }
  }
  WriteBatch batch;
  std::vector<Attachment> none;
  CO_TRY_STATUS(local_.store(key, at, here.row, here.actor, none, batch));
  if (!batch.empty()) {
    CO_TRY_STATUS(co_await kv_.write(std::move(batch)));
  }
  MergedRequest request;
  request.verb = MergedVerb::kMerge;
  request.key = key;
  request.row = encode_merged(here.row);
  CO_TRY(request.attachments, co_await local_.attachments(key, request.row));
  TimePoint until = std::min(deadline, runtime_.clock.after(kMergedCall));
  MergedAnswers answers = calls_.ask_all(at.others, request, until);
  co_await calls_.wait(answers, at, deadline);
  if (at.sets.quorum(calls_.heard(at, answers))) co_return Status();
  co_return fail(ErrorCode::kUnavailable, "too few replicas are responding");
}

Task<Result<PeerMessage>> MergedRows::serve(NodeId from, PeerMessage message) {
  CO_TRY(MergedRequest request, decode_merged_request(message.head));
  calls_.heard_from(from);
  if (!topology_.layout()) co_return fail(ErrorCode::kUnavailable, "this node has no layout yet");
  if (calls_.stopping()) co_return fail(ErrorCode::kUnavailable, "this node is stopping");
  MergedReply reply;
  if (request.verb == MergedVerb::kMutate) {
    if (!replicas_of(topology_, request.key.partition).self_in)
      co_return fail(ErrorCode::kUnavailable, "this node is not a replica of the partition");
    CO_TRY(reply.text, co_await writes_.serve(std::move(request)));
  } else {
    CO_TRY(reply, co_await local_.answer(std::move(request)));
  }
  PeerMessage out;
  out.head = encode_merged_reply(reply);
  co_return out;
}

}  // namespace covey
