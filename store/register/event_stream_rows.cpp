#include "store/register/event_stream_rows.h"

#include <algorithm>

#include "base/core/check.h"
#include "proto/events.pb.h"
#include "store/register/entry.h"

namespace covey {

StreamName stream_of(PartitionId partition, std::string_view key) {
  return {partition, BucketId::from_bytes(key.substr(0, BucketId::kSize)).value_or(BucketId{})};
}

StreamFacts stream_facts(std::string_view row) {
  rows::EventStreamRow stream;
  if (!stream.ParseFromArray(row.data(), static_cast<int>(row.size()))) return {Rank{}, true};
  const bool linked = std::any_of(stream.subscribers().begin(), stream.subscribers().end(),
                                  [](const rows::Subscriber& one) { return is_link(one.name()); });
  return {from_sortable(stream.floor()), stream.subscribers_size() > 0, linked};
}

void begin_cursors(std::string& row, const Rank& rank) {
  rows::EventStreamRow stream;
  CHECK(stream.ParseFromString(row));
  const std::string now = sortable(rank);
  stream.set_floor(now);
  for (rows::Subscriber& one : *stream.mutable_subscribers()) {
    if (one.cursor().empty()) one.set_cursor(now);
    if (one.name().empty() && one.mark().empty()) one.set_mark(now);
    if (one.cursor() < stream.floor()) stream.set_floor(one.cursor());
  }
  row = stream.SerializeAsString();
}

Result<Rank> committed_floor(Kv& kv, const StreamName& stream) {
  TRY(std::optional<KvValue> stored, kv.get(register_store_key(stream.key())));
  if (!stored) return Rank{};
  TRY(EntryView view, view_entry(stored->bytes));
  return view.committed && !view.tombstone ? stream_facts(view.row).floor : Rank{};
}

}  // namespace covey
