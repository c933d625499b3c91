#include "cluster/layout/standing.h"

#include "base/core/log.h"

namespace covey {

void Standing::announce() {
  if (auto state = layouts_.state()) own_.set_layout(*state, layouts_.digest(), retired_.empty());
}

void Standing::retire(std::string why) {
  retired_ = std::move(why);
  if (on_retired_) on_retired_();
}

void Standing::cannot_follow(const Error& error) {
  if (!layouts_.state()) waits_ = error.message;
  if (last_trouble_ != error.message) log_error("cannot adopt the layout: {}", to_string(error));
  last_trouble_ = error.message;
  const bool outdated = error.code == ErrorCode::kNotImplemented;
  if (!outdated || !layouts_.state() || !retired_.empty()) return;
  outdated_ = true;
  retire(error.message);
}

std::string Standing::refusal(const NodeId& from) const {
  auto state = layouts_.state();
  if (!state) return "this node has not joined the cluster yet";
  if (!retired_.empty()) return retired_;
  if (has_node(state->lost, from))
    return "the requesting node is not part of the recovered cluster";
  return {};
}

}  // namespace covey
