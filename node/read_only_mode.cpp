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
                   "this node does not serve S3 yet: try again in half a minute");
  const Remains remains = co_await cluster_.recovery().remains();
  if (!lacks_quorum(remains))
    co_return fail(ErrorCode::kConflict, "every partition has a quorum: reads and writes work");
  if (!registers_.on()) log_warn("reads are answered from the remaining copies, without a quorum");
  registers_.set(true);
  co_return api::Remains{cluster_.layout()->current.partitions(), remains.gone, remains.no_quorum,
                         remains.no_bodies};
}

Task<void> ReadOnlyMode::look() {
  if (!registers_.on()) co_return;
  const Remains remains = co_await cluster_.recovery().remains();
  if (lacks_quorum(remains)) co_return;
  registers_.set(false);
  log_info("a quorum answers again: reads and writes work as usual");
}

std::string ReadOnlyMode::refusal(const HttpRequest& request) const {
  if (!cluster_.standing().retired().empty() || !registers_.on())
    return cluster_.standing().retired();
  const bool reads = request.method == "GET" || request.method == "HEAD";
  return reads ? "" : "too few nodes answer, so this one only reads (covey recover --read-only)";
}

std::vector<Problem> ReadOnlyMode::problems() const {
  if (!registers_.on()) return {};
  Problem problem;
  problem.kind = "read-only", problem.node = node_;
  problem.what = fmt::format("node {} answers reads from the remaining copies", node_);
  problem.over = fmt::format("node {} reads from a quorum again", node_);
  problem.means = "its answers may lack the last writes; it refuses writes";
  problem.next = {"nothing: it ends when enough nodes answer"};
  return {problem};
}

}  // namespace covey
