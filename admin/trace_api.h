// TraceApi: /v1/trace and /v1/who. `covey trace` shows what a node saw of S3 requests since it was
// asked last, `covey who` what its object log has of one object. The commands ask each node for
// itself, through this one. A browser has too few connections for that: /v1/traces and
// /v1/activity ask all nodes at once.
#pragma once

#include <string>

#include "admin/cluster_view.h"
#include "admin/registry.h"
#include "logs/request_log.h"

namespace covey {

class TraceApi {
 public:
  // Everything outlives it.
  TraceApi(AdminRegistry& admin, const Clock& clock, Peers& peers, const ClusterView& view,
           RequestLog& log);

 private:
  using QuestionFor = std::function<std::string(const NodeId&)>;
  Task<Result<api::RawJson>> trace(api::TraceRequest request);
  Task<Result<api::RawJson>> ask(NodeId node, std::string question, Duration within);
  // {NODE_ID: its answer}. Null: the node is silent, or too old for the question.
  Task<Result<api::RawJson>> ask_all(QuestionFor question, Duration within);
  Task<void> add_answer(NodeId node, std::string question, Duration within, std::string& answers);

  const Clock& clock_;
  Peers& peers_;
  const ClusterView& view_;
};

}  // namespace covey
