#include "admin/trace_api.h"

#include "admin/peer_questions.h"
#include "admin/reply.h"
#include "base/async/scope.h"

namespace covey {

// Longer than the node asked waits for something to tell, or looks through a full log on a slow
// card.
static constexpr Duration kAnswersWithin = std::chrono::seconds(4);
static constexpr Duration kFoundWithin = std::chrono::seconds(25);
static constexpr Duration kActivityWithin = std::chrono::milliseconds(1500);

Task<HttpResponse> TraceApi::ask(std::string node, Json wish) {
  auto id = NodeId::from_hex(node);
  if (!id) co_return error_reply(ErrorCode::kInvalid, "trace wants the id of a node");
  PeerMessage request;
  request.head = std::string(kTraceAsked) + dump(wish);
  request.body_back = true;
  const bool looks = flag_of(wish, "who");
  auto answer = co_await peers_.call(*id, PeerService::kAdmin, std::move(request),
                                     clock_.after(looks ? kFoundWithin : kAnswersWithin));
  if (!answer) co_return error_reply(answer.error());
  HttpResponse response;
  response.set("Content-Type", "application/json");
  response.body = std::move(answer->body);
  co_return response;
}

Task<HttpResponse> TraceApi::traces(const Json& wish) {
  auto question = [text = std::string(kTraceAsked) + dump(wish)](const NodeId&) { return text; };
  return ask_all(std::move(question), kAnswersWithin);
}

Task<HttpResponse> TraceApi::activity(std::string node) {
  auto question = [node = std::move(node)](const NodeId& id) {
    return std::string(id.hex() == node ? kAllActivityAsked : kActivityAsked);
  };
  return ask_all(std::move(question), kActivityWithin);
}

// The answers are JSON already. To parse those of a busy cluster would hold up the loop.
Task<void> TraceApi::add_answer(NodeId node, std::string question, Duration within,
                                std::string& answers) {
  PeerMessage request;
  request.head = std::move(question);
  request.body_back = true;
  auto answer =
      co_await peers_.call(node, PeerService::kAdmin, std::move(request), clock_.after(within));
  answers.append(answers.empty() ? "\"" : ",\"").append(node.hex()).append("\":");
  answers.append(answer && !answer->body.empty() ? answer->body.view() : "null");
}

Task<HttpResponse> TraceApi::ask_all(QuestionFor question, Duration within) {
  std::string answers;
  Scope scope;
  for (const NodeView& node : view_.gossip())
    if (node.reachable()) scope.spawn(add_answer(node.id, question(node.id), within, answers));
  co_await scope.join();
  HttpResponse response;
  response.set("Content-Type", "application/json");
  response.body = Blob::own("{" + answers + "}\n");
  co_return response;
}

}  // namespace covey
