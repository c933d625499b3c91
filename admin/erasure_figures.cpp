#include "admin/erasure_figures.h"

#include <fmt/format.h>

#include "base/core/human.h"

namespace covey {
namespace {

constexpr std::pair<const char*, uint64_t ErasureFigures::*> kFormFields[] = {
    {"coded_bytes", &ErasureFigures::coded_bytes},
    {"freed_bytes", &ErasureFigures::freed_bytes},
    {"codable_bytes", &ErasureFigures::codable_bytes},
    {"to_free_bytes", &ErasureFigures::to_free_bytes},
    {"to_undo_bytes", &ErasureFigures::to_undo_bytes},
    {"to_move_bytes", &ErasureFigures::to_move_bytes},
    {"at_risk_bytes", &ErasureFigures::at_risk_bytes}};

}  // namespace

Json to_json(const ErasureFigures& figures) {
  Json json;
  for (const auto& [name, field] : kFormFields) json[name] = figures.*field;
  return json;
}

ErasureFigures erasure_figures_from(const Json& json) {
  ErasureFigures figures;
  for (const auto& [name, field] : kFormFields) figures.*field = number_of(json, name);
  return figures;
}

void tell_erasure(MetricText& out, const ErasureFigures& figures) {
  out.add("covey_coding_freed_bytes", "Space that coding has freed on this node.",
          figures.freed_bytes);
  out.add("covey_coding_left_bytes", "Space that coding is still to free on this node.",
          figures.to_free_bytes);
  out.add("covey_coded_at_risk_bytes",
          "Coded objects that are lost if this node is, because another node is down.",
          figures.at_risk_bytes);
}

Json coding_json(const std::vector<NodeView>& nodes) {
  ErasureFigures sum;
  uint64_t at_risk = 0, now = 0, then = 0;
  for (const NodeView& node : nodes) {
    for (const auto& [name, field] : kFormFields) sum.*field += node.forms.*field;
    at_risk = std::max(at_risk, node.forms.at_risk_bytes);
    now = std::max(now, 2 * node.forms.freed_bytes);
    then = std::max(then, 2 * (node.forms.freed_bytes + node.forms.codable_bytes));
  }
  sum.at_risk_bytes = at_risk;
  Json json = to_json(sum);
  json["two_boxes_bytes"] = now, json["two_boxes_then_bytes"] = then;
  return json;
}

std::optional<Problem> coded_at_risk(const std::vector<NodeView>& nodes) {
  const uint64_t bytes = number_of(coding_json(nodes), "at_risk_bytes");
  if (bytes == 0) return std::nullopt;
  Problem problem;
  problem.kind = "coded-at-risk", problem.severity = Severity::kWarning;
  problem.what =
      fmt::format("up to {} of coded objects would be lost with one more box", human_size(bytes));
  problem.over = "coded objects survive the loss of a box again";
  problem.means = "they are served; what the box that is down kept of them is computed";
  problem.next = {"start the node that is down, or replace its box"};
  return problem;
}

}  // namespace covey
