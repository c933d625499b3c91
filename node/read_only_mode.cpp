#include "node/read_only_mode.h"

#include <fmt/format.h>

#include "base/core/log.h"

namespace covey {
namespace {

bool lacks_quorum(const Remains& remains) { return remains.gone > 0 || remains.no_quorum > 0; }

}  // namespace

Task<Result<api::Remains>> ReadOnlyMode::begin() {
  if (!allowed_)
    co_return fail(ErrorCode::kUnavailable,
                   "this node is not serving S3 yet; try again in 30 seconds");
  const Remains remains = co_await cluster_.recovery().remains();
  if (!lacks_quorum(remains))
    co_return fail(ErrorCode::kConflict,
                   "read-only mode is not needed because every partition has a quorum");
  if (!registers_.on()) log_warn("serving reads from the remaining copies without a quorum");
  registers_.set(true);
  co_return api::Remains{cluster_.layout()->current.partitions(), remains.gone, remains.no_quorum,
                         remains.no_bodies};
}

Task<void> ReadOnlyMode::look() {
  if (!registers_.on()) co_return;
  const Remains remains = co_await cluster_.recovery().remains();
  if (lacks_quorum(remains)) co_return;
  registers_.set(false);
  log_info("quorum restored; resuming normal reads and writes");
}

std::string ReadOnlyMode::refusal(const HttpRequest& request) const {
  if (!cluster_.standing().retired().empty() || !registers_.on())
    return cluster_.standing().retired();
  const bool reads = request.method == "GET" || request.method == "HEAD";
  return reads ? ""
               : "this node is read-only because too few nodes are responding (see `covey recover "
                 "--read-only`)";
}

std::vector<Problem> ReadOnlyMode::problems() const {
  if (!registers_.on()) return {};
  Problem problem;
  problem.kind = "read-only", problem.node = node_;
  problem.what = fmt::format("node {} is serving reads from the remaining copies", node_);
  problem.over = fmt::format("node {} has resumed quorum reads", node_);
  problem.means = "reads may miss the most recent writes, and writes are rejected";
  problem.next = {"no action is needed; read-only mode ends when enough nodes respond"};
  return {problem};
}

}  // namespace covey
