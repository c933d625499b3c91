#include "admin/erasure_figures.h"

#include <fmt/format.h>

#include "base/core/human.h"

namespace covey {

api::ErasureFigures to_api(const ErasureFigures& figures) {
  return {.coded_bytes = figures.coded_bytes,
          .freed_bytes = figures.freed_bytes,
          .codable_bytes = figures.codable_bytes,
          .to_free_bytes = figures.to_free_bytes,
          .to_undo_bytes = figures.to_undo_bytes,
          .to_move_bytes = figures.to_move_bytes,
          .at_risk_bytes = figures.at_risk_bytes,
          .to_convert_bytes = figures.to_convert_bytes};
}

void tell_erasure(MetricText& out, const ErasureFigures& figures) {
  out.add("covey_coding_freed_bytes", "Space freed by erasure coding on this node.",
          figures.freed_bytes);
  out.add("covey_coding_left_bytes", "Space that pending erasure coding will free on this node.",
          figures.to_free_bytes);
  out.add("covey_coding_to_convert_bytes",
          "This node's share of the objects that have to be converted between 2+1 and 3+2.",
          figures.to_convert_bytes);
  out.add("covey_coded_at_risk_bytes",
          "Size of the erasure-coded objects that would be lost if this node failed, because "
          "another node is down.",
          figures.at_risk_bytes);
}

api::Coding coding_of(const std::vector<NodeView>& nodes, uint32_t tolerance) {
  api::ErasureFigures sum;
  uint64_t now = 0, then = 0;
  for (const NodeView& node : nodes) {
    const api::ErasureFigures& one = node.erasure;
    sum.coded_bytes += one.coded_bytes, sum.freed_bytes += one.freed_bytes;
    sum.codable_bytes += one.codable_bytes, sum.to_free_bytes += one.to_free_bytes;
    sum.to_undo_bytes += one.to_undo_bytes, sum.to_move_bytes += one.to_move_bytes;
    sum.to_convert_bytes += one.to_convert_bytes;
    sum.at_risk_bytes = std::max(sum.at_risk_bytes, one.at_risk_bytes);
    now = std::max(now, 2 * one.freed_bytes);
    then = std::max(then, 2 * (one.freed_bytes + one.codable_bytes));
  }
  if (tolerance == 2) now = then = sum.to_convert_bytes;
  return {.sums = sum, .two_boxes_bytes = now, .two_boxes_then_bytes = then};
}

std::optional<Problem> coded_at_risk(const std::vector<NodeView>& nodes) {
  const uint64_t bytes = coding_of(nodes).sums.at_risk_bytes;
  if (bytes == 0) return std::nullopt;
  Problem problem;
  problem.kind = "coded-at-risk", problem.severity = Severity::kWarning;
  problem.what = fmt::format("up to {} of erasure-coded objects would be lost if another {} failed",
                             human_size(bytes), member_noun(nodes));
  problem.over = "redundancy of the erasure-coded objects has been restored";
  problem.means = fmt::format(
      "the objects remain readable; the data on the offline {} is reconstructed on demand",
      member_noun(nodes));
  problem.next = {is_one_machine(nodes) ? "reconnect or replace the offline disk"
                                        : "start the offline node, or replace its machine"};
  return problem;
}

}  // namespace covey
