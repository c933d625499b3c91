#include "store/merged/calls.h"

#include <algorithm>

namespace covey {
namespace {

constexpr const char* kStopping = "this node is stopping; try another node";

}  // namespace

MergedCalls::MergedCalls(Runtime runtime, const Topology& topology, Peers& peers, LocalRows& local)
    : runtime_(runtime), topology_(topology), peers_(peers), local_(local), self_(peers.self()) {}

Task<void> MergedCalls::stop() {
  scope_.request_stop();
  co_await scope_.join();
}

bool MergedCalls::healthy(const NodeId& node) const {
  if (node == self_) return true;
  auto suspect = suspects_.find(node);
  if (suspect != suspects_.end() && runtime_.clock.now() < suspect->second) return false;
  return topology_.alive(node);
}

Task<Result<MergedReply>> MergedCalls::call(NodeId to, MergedRequest request, TimePoint deadline) {
  PeerMessage message;
  message.head = encode_merged_request(request);
  auto answered = co_await peers_.call(to, PeerService::kAvailable, std::move(message), deadline);
  if (answered.is(ErrorCode::kTimeout) || answered.is(ErrorCode::kUnavailable)) {
    suspects_[to] = runtime_.clock.after(kMergedSuspect);
  } else {
    suspects_.erase(to);
  }
  CO_TRY(PeerMessage raw, std::move(answered));
  co_return decode_merged_reply(raw.head);
}

MergedAnswers MergedCalls::ask_all(const std::vector<NodeId>& nodes, const MergedRequest& request,
                                   TimePoint deadline) {
  MergedAnswers answers;
  for (const NodeId& node : nodes) {
    if (!scope_.stop_requested()) {
      answers.ask(scope_, node, call(node, request, deadline));
      continue;
    }
    answers.expect(node);
    answers.heard(node, fail(ErrorCode::kUnavailable, kStopping));
  }
  return answers;
}

std::vector<NodeId> MergedCalls::heard(const Replicas& at, const MergedAnswers& answers) const {
  std::vector<NodeId> have =
      answers.who([](const Result<MergedReply>& reply) { return reply.has_value(); });
  if (at.self_in) have.push_back(self_);
  return have;
}

Task<void> MergedCalls::wait(MergedAnswers answers, Replicas at, TimePoint deadline) {
  TimePoint until = std::min(deadline, runtime_.clock.after(kMergedWait));
  bool more = !answers.complete();
  while (more) {
    const std::vector<NodeId>& silent = answers.silent();
    bool hope = std::any_of(silent.begin(), silent.end(),
                            [this](const NodeId& node) { return healthy(node); });
    if (!hope || at.sets.quorum(heard(at, answers))) co_return;
    more = co_await answers.more(runtime_.clock, until);
  }
  // Who was not heard of in time is not waited for by the next request.
  for (const NodeId& node : answers.silent())
    suspects_[node] = runtime_.clock.after(kMergedSuspect);
}

Task<Result<MergedCalls::Gathered>> MergedCalls::gather(MergedRequest request, TimePoint deadline) {
  Gathered gathered;
  if (scope_.stop_requested()) co_return fail(ErrorCode::kUnavailable, kStopping);
  if (scope_.running() >= kMergedCallsMax)
    co_return fail(ErrorCode::kOverloaded, "too many requests are in progress; try again");
  Replicas at = replicas_of(topology_, request.key.partition);
  TimePoint until = std::min(deadline, runtime_.clock.after(kMergedCall));
  MergedAnswers answers = ask_all(at.others, request, until);
  auto own = co_await local_.answer(request);
  if (own) gathered.from_replica = at.self_in;
  if (own) gathered.replies.push_back(std::move(*own));
  co_await wait(answers, at, deadline);
  if (scope_.stop_requested()) co_return fail(ErrorCode::kUnavailable, kStopping);
  for (const MergedAnswers::Answer& one : answers.answers()) {
    if (!one.reply) continue;
    gathered.from_replica = gathered.from_replica || one.reply->replica;
    gathered.replies.push_back(*one.reply);
  }
  if (at.sets.quorum(heard(at, answers))) co_return gathered;
  std::vector<NodeId> others = members_of(topology_.layout()->current);
  std::erase_if(
      others, [&](const NodeId& node) { return at.has(node) || node == self_ || !healthy(node); });
  MergedAnswers hints = ask_all(others, request, until);
  Replicas nobody;  // no quorum: all of them are waited for
  co_await wait(hints, nobody, deadline);
  if (scope_.stop_requested()) co_return fail(ErrorCode::kUnavailable, kStopping);
  for (const MergedAnswers::Answer& one : hints.answers())
    if (one.reply) gathered.replies.push_back(*one.reply);
  if (gathered.replies.empty()) co_return fail(ErrorCode::kUnavailable, "no replica is responding");
  co_return gathered;
}

}  // namespace covey
