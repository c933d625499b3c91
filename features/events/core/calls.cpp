#include "features/events/core/calls.h"

#include <algorithm>

#include "proto/protocol.h"
#include "store/quorum/gather.h"
#include "store/quorum/replicas.h"

namespace covey {
namespace {

constexpr Duration kLookPauseMin = std::chrono::milliseconds(25);
constexpr Duration kLookPauseMax = std::chrono::milliseconds(250);
// Each look asks every node. Many readers and watchers must not use up the processors.
constexpr Duration kLookPausePerWaiter = std::chrono::milliseconds(20);
// A node that has just died must not hold up what the others have.
constexpr Duration kEventCallWithin = std::chrono::seconds(2);

}  // namespace

std::vector<NodeId> EventCalls::members() const {
  if (topology_.layout()->level < kEventsLevel) return {};
  std::vector<NodeId> all = all_members(topology_).all;
  std::erase_if(all, [this](const NodeId& node) { return !topology_.alive(node); });
  return all;
}

Task<Result<rows::EventAnswer>> EventCalls::ask(NodeId node, const rows::EventCall& call,
                                                TimePoint deadline) {
  return send(node, call.SerializeAsString(), deadline);
}

Task<Result<rows::EventAnswer>> EventCalls::send(NodeId node, std::string head,
                                                 TimePoint deadline) {
  PeerMessage request;
  request.head = std::move(head);
  deadline = std::min(deadline, runtime_.clock.after(kEventCallWithin));
  CO_TRY(PeerMessage reply,
         co_await peers_.call(node, PeerService::kEvents, std::move(request), deadline));
  rows::EventAnswer answer;
  if (!answer.ParseFromString(reply.head))
    co_return fail(ErrorCode::kUnavailable, "cannot decode a node's event stream response");
  co_return answer;
}

Task<std::vector<EventCalls::Answer>> EventCalls::ask_all(std::vector<NodeId> nodes,
                                                          rows::EventCall call,
                                                          TimePoint deadline) {
  const auto ask_one = [&](const NodeId& node) { return ask(node, call, deadline); };
  auto answers = co_await ask_each<Result<rows::EventAnswer>>(std::move(nodes), ask_one);
  std::vector<Answer> all;
  for (auto& [node, answer] : answers.answers()) all.push_back({node, std::move(answer)});
  co_return all;
}

Task<bool> EventCalls::pause(int looks, TimePoint until) {
  Clock& clock = runtime_.clock;
  if (clock.now() >= until) co_return false;
  const Duration own = std::min<Duration>(kLookPauseMin * looks, kLookPauseMax);
  const Duration shared = looks == 0 ? Duration(0) : kLookPausePerWaiter * pausing_;
  const TimePoint next = clock.after(std::max(own, shared));
  ++pausing_;
  const bool stops = co_await stopping_.wait_until(clock, std::min(until, next));
  --pausing_;
  co_return !stops && next < until;
}

}  // namespace covey
