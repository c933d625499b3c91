#include "store/register/held_event_streams.h"

#include <algorithm>

namespace covey {

const HeldEventStreams::Stream* HeldEventStreams::find(const StreamName& stream) const {
  auto it = streams_.find(stream);
  return it == streams_.end() ? nullptr : &it->second;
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
