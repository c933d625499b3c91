#include "store/register/held_event_streams.h"

#include <algorithm>

#include "base/core/seeded_bug.h"

namespace covey {

const HeldEventStreams::Stream* HeldEventStreams::find(const StreamName& stream) const {
  auto it = streams_.find(stream);
  return it == streams_.end() ? nullptr : &it->second;
}

// Rows in doubt may be from before the link, or may have lost their change row to a cursor. Their
// client never got an answer, but both clusters have to agree on them.
void HeldEventStreams::record_recommit(const RegisterTable* table, const RegisterKey& key,
                                       const Rank& rank, WallTime now, KeyState& state) const {
  if ((state.chosen && state.companions.empty()) || SEEDED_BUG("link-bare")) return;
  const Stream* stream = find(stream_of(key.partition, key.key));
  if (!stream || !stream->linked || !table || state.companions.size() >= kCompanionsMax) return;
  for (const Companion& one : state.companions)
    if (one.name.table == TableId::kChanges) return;
  auto change = table->change_of_settled(key.key, rank, now);
  if (!change) return;
  Companion added;
  added.name = {change->table, std::move(change->key)};
  added.entry.row = std::move(change->row);
  state.companions.push_back(std::move(added));
}

void HeldEventStreams::forget(PartitionId partition) {
  streams_.erase(streams_.lower_bound({partition, {}}), streams_.lower_bound({partition + 1, {}}));
}

void HeldEventStreams::set(const StreamName& stream, std::string row) {
  const StreamFacts facts = stream_facts(row);
  streams_[stream] = {std::move(row), facts.floor, facts.subscribed, facts.linked};
}

void HeldEventStreams::expect(const StreamName& stream, std::string_view row) {
  Stream& known = streams_[stream];
  const StreamFacts facts = stream_facts(row);
  known.records = known.records || facts.subscribed;
  known.linked = known.linked || facts.linked;
}

bool HeldEventStreams::under_way(PartitionId partition, const Rank& last, Writes which) const {
  return std::any_of(open_.lower_bound({partition, Rank{last.ballot, 0}}),
                     open_.upper_bound({partition, last}),
                     [which](const auto& one) { return which == Writes::kAll || one.second; });
}

}  // namespace covey
