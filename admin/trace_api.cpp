#include "admin/trace_api.h"

#include "admin/activity.h"
#include "base/async/scope.h"

namespace covey {

// Longer than the node asked waits for something to tell, or looks through a full log on a slow
// card.
static constexpr Duration kAnswersWithin = std::chrono::seconds(4);
static constexpr Duration kFoundWithin = std::chrono::seconds(25);
static constexpr Duration kActivityWithin = std::chrono::milliseconds(1500);
static constexpr size_t kRecordsOfObjectMax = 1000;  // that one node tells `covey who`
static constexpr const char* kTraceAsked = "trace ";

static Task<Result<PeerMessage>> own_records(RequestLog& log, std::string json) {
  api::TraceRequest request;
  CO_TRY_STATUS(api::read_json(json, request));
  std::string records;
  if (request.who) {
    const size_t most = std::clamp<size_t>(request.most, 1, kRecordsOfObjectMax);
    ObjectQuestion question{request.bucket, request.key, request.below, most};
    records = co_await log.objects().find(std::move(question));
  } else {
    TraceFilter filter{request.errors, request.bucket, request.key};
    CO_TRY(records, co_await log.trace().next(request.number, std::move(filter)));
  }
  co_return co_await peer_answer("", std::move(records));
}

TraceApi::TraceApi(AdminRegistry& admin, const Clock& clock, Peers& peers, const ClusterView& view,
                   RequestLog& log)
    : clock_(clock), peers_(peers), view_(view) {
  admin.questions[kTraceAsked] = [&log](const std::string& json) { return own_records(log, json); };
  admin.on(api::kTrace, &TraceApi::trace, this);
  admin.on(api::kTraceAll, [this](const api::TraceRequest& request) {
    const std::string question = kTraceAsked + api::write_json(request);
    return ask_all([question](const NodeId&) { return question; }, kAnswersWithin);
  });
  admin.on(api::kGetActivity, [this](const api::ByNode& request) {
    auto question = [request](const NodeId& id) {
      return kActivityAsked + std::string(id.hex() == request.node ? kWithRestingJobs : "");
    };
    return ask_all(question, kActivityWithin);
  });
}

Task<Result<api::RawJson>> TraceApi::trace(api::TraceRequest request) {
  const auto id = NodeId::from_hex(request.node);
  if (!id) co_return fail(ErrorCode::kInvalid, "a trace request requires a valid node ID");
  const Duration within = request.who ? kFoundWithin : kAnswersWithin;
  co_return co_await ask(*id, kTraceAsked + api::write_json(request), within);
}

// The answers are JSON already. To parse those of a busy cluster would hold up the loop.
Task<Result<api::RawJson>> TraceApi::ask(NodeId node, std::string question, Duration within) {
  PeerMessage request;
  request.head = std::move(question);
  request.body_back = true;
  CO_TRY(const PeerMessage answer,
         co_await peers_.call(node, PeerService::kAdmin, std::move(request), clock_.after(within)));
  co_return api::RawJson{std::string(answer.body.empty() ? "null" : answer.body.view())};
}

Task<void> TraceApi::add_answer(NodeId node, std::string question, Duration within,
                                std::string& answers) {
  const auto answer = co_await ask(node, std::move(question), within);
  answers.append(answers.empty() ? "\"" : ",\"").append(node.hex()).append("\":");
  answers.append(answer ? answer->text : "null");
}

Task<Result<api::RawJson>> TraceApi::ask_all(QuestionFor question, Duration within) {
  std::string answers;
  Scope scope;
  for (const NodeView& node : view_.gossip())
    if (node.reachable()) scope.spawn(add_answer(node.id, question(node.id), within, answers));
  co_await scope.join();
  co_return api::RawJson{"{" + answers + "}"};
}

}  // namespace covey
