// A thing that a link has still to carry, and how many of them make one load. Pure.
#pragma once

#include <string>
#include <vector>

#include "base/core/limits.h"
#include "features/replication/core/carrier.h"
#include "proto/events.pb.h"
#include "store/objects/tables/change_rows.h"

namespace covey {

// A load ends there, so that what is more urgent does not wait for long.
inline constexpr uint64_t kLoadBytes = 32 * kMiB;

struct Waiting {
  Changed thing;
  uint64_t bytes = 0;  // of its body, if that may have to go
  Rank position;       // in the shortcut
  // In the walk.
  std::string behind;  // where that goes on afterwards
  std::string id;      // the random part of the version's id; empty in a key without versions
  bool null = false;
};

inline Waiting waiting_of(std::string key, const rows::ChangeRow& change) {
  using Row = rows::ChangeRow;
  Waiting one{{std::move(key), change.order()}};
  const bool details = change.name() >= Row::TRANSITION && change.name() <= Row::LEGAL_HOLD;
  if (details) one.thing.why = Changed::Why::kDetails;
  if (!details) one.bytes = change.size();
  if (change.name() == Row::SETTLED) one.thing.why = Changed::Why::kExists;
  if (change.order() == kEveryOrder) one.thing.order.reset();
  one.thing.deleted = change.name() == Row::DELETE;
  return one;
}

// Takes a load from the end of `stack`. `distinct`: no key twice.
inline std::vector<Waiting> take_load(std::vector<Waiting>& stack, size_t most, bool distinct) {
  std::vector<Waiting> load;
  for (uint64_t bytes = 0; !stack.empty() && load.size() < most && bytes < kLoadBytes;) {
    auto same = [&stack](const Waiting& one) { return one.thing.key == stack.back().thing.key; };
    if (distinct && std::any_of(load.begin(), load.end(), same)) break;
    bytes += stack.back().bytes;
    load.push_back(std::move(stack.back()));
    stack.pop_back();
  }
  return load;
}

}  // namespace covey
