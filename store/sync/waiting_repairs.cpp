#include "store/sync/waiting_repairs.h"

#include <algorithm>
#include <chrono>
#include <set>

#include "base/core/human.h"
#include "base/core/log.h"
#include "store/block/block_loads.h"
#include "store/sync/named_versions.h"

namespace covey {
namespace {

// A block reference outlives its copy, in rare cases for good (adr/0009-needed-data.md). So it
// counts for a lost block only until losses.h has had the time to name the objects that need it.
constexpr Duration kLossNamedWithin = std::chrono::minutes(1);

}  // namespace

// No row here names the blocks that only a copy of their object needs, so the queue has to tell. A
// silent replica may have any block in the queue, and its head may be yet to come.
Result<bool> WaitingRepairs::has_needed(bool one_is_silent, bool objects_are_lost) const {
  TRY(const std::vector<BlockKey> waiting, blocks_.repairs().waiting(partition_));
  const int64_t recent_ms = runtime_.clock.wall_now().ms - ms_of(kLossNamedWithin);
  std::vector<SuspectVersion> suspects;
  for (const BlockKey& key : waiting) {
    if (blocks_.coverage().is_covered(key) || blocks_.segments().index().refused(key.id.version))
      continue;
    if (one_is_silent) return true;
    TRY(const std::optional<WallTime> since, blocks_.repairs().wanted_since(key));
    if (objects_are_lost || (since && since->ms > recent_ms))
      suspects.push_back({key.id.version, true});
  }
  if (suspects.empty()) return false;
  std::set<VersionId> referenced;
  TRY_STATUS(add_referenced(kv_, blocks_.segments(), partition_, suspects, referenced));
  return std::any_of(suspects.begin(), suspects.end(),
                     [&](const SuspectVersion& one) { return referenced.contains(one.version); });
}

// A bad copy of a write that was never finished may have been the only one; on a node alone every
// copy is. Now that all other replicas, if there are any, have said what they have, nobody needs
// what is still missing and no row names. What any row names, and be it a block reference only,
// stays in the queue, and in sight, until it is given back.
Task<Status> WaitingRepairs::give_up_unneeded(std::vector<BlockKey> waiting) {
  for (const BlockKey& key : waiting) co_await load_block(blocks_.segments().index(), key);
  std::erase_if(waiting, [&](const BlockKey& key) { return blocks_.segments().index().has(key); });
  if (waiting.empty()) co_return Status();
  std::vector<SuspectVersion> suspects;
  for (const BlockKey& key : waiting) {  // in order
    const VersionId& version = key.id.version;
    // Whether it is of a part its record would say, and that is bad.
    if (suspects.empty() || suspects.back().version != version) suspects.push_back({version, true});
  }
  CO_TRY(std::set<VersionId> named,
         co_await named_versions(runtime_.loop, nullptr, blocks_.segments(), partition_,
                                 std::move(suspects)));
  std::erase_if(waiting, [&](const BlockKey& key) {
    return named.contains(key.id.version) || blocks_.segments().index().has(key);
  });
  if (waiting.empty()) co_return Status();
  log_info("partition {}: skipping the repair of {} (unreferenced and not found on any other node)",
           partition_, human_count(waiting.size(), "corrupt block"));
  blocks_.repairs().give_up(waiting);
  co_return Status();
}

}  // namespace covey
