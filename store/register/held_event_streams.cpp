#include "store/register/held_event_streams.h"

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

bool HeldEventStreams::under_way(PartitionId partition, const Rank& last) const {
  auto first = open_.lower_bound({partition, Rank{last.ballot, 0}});
  return first != open_.end() && *first <= std::pair(partition, last);
}

}  // namespace covey
