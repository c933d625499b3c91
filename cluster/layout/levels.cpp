#include "cluster/layout/levels.h"

#include <algorithm>

#include "base/core/log.h"
#include "gossip/ring/columns.h"
#include "proto/protocol.h"

namespace covey {

// The highest level that every member knows, as far as gossip tells; 0: not all of them are heard.
uint32_t LevelRise::common() const {
  uint32_t common = own_;
  for (const Member& member : layouts_.state()->current.members) {
    if (member.id == gossip_.self()) continue;
    const auto known = gossip_.find(member.id);
    if (!known || known->state != MemberState::kAlive) return 0;
    common = std::min(common, known->meta.level);
  }
  // A gateway that is off holds nothing up. It needs the new release when it is back.
  for (const GatewayNode& gateway : layouts_.state()->gateways)
    if (const auto known = gossip_.find(gateway.id); known && gossip_.alive(gateway.id))
      common = std::min(common, known->meta.level);
  return common;
}

Task<void> LevelRise::look() {
  const LayoutState state = *layouts_.state();
  const uint32_t level = common();
  if (state.joint() || level <= state.level) {
    rises_ = std::nullopt;
    co_return;
  }
  const TimePoint now = clock_.now();
  if (!rises_) rises_ = now + pause_;
  if (now < *rises_) co_return;
  LayoutState next = state;
  next.epoch += 1, next.level = level;
  log_info("all nodes are running the new release; raising the cluster to feature level {}", level);
  LayoutChanges::Turn turn(changes_);
  Status done = co_await changes_.propose(state, std::move(next));
  if (!done) log_debug("cannot raise the feature level yet: {}", to_string(done.error()));
}

Task<void> LevelRise::add_columns() {
  const std::shared_ptr<const LayoutState> state = layouts_.state();
  if (state->joint() || state->level < kErasureLevel || state->current.has_columns()) co_return;
  LayoutState next = *state;
  next.epoch += 1;
  number_columns(state->current, next.current);
  LayoutChanges::Turn turn(changes_);
  Status done = co_await changes_.propose(*state, std::move(next));
  if (!done)
    log_debug("cannot assign erasure coding shards in the layout yet: {}", to_string(done.error()));
}

}  // namespace covey
