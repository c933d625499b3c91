#include "store/register/feed_rows.h"

#include <algorithm>

#include "base/core/check.h"
#include "proto/feed.pb.h"
#include "store/register/entry.h"

namespace covey {

FeedName feed_of(PartitionId partition, std::string_view key) {
  return {partition, BucketId::from_bytes(key.substr(0, BucketId::kSize)).value_or(BucketId{})};
}

FeedFacts feed_facts(std::string_view row) {
  rows::FeedRow feed;
  if (!feed.ParseFromArray(row.data(), static_cast<int>(row.size()))) return {Rank{}, true};
  const bool linked = std::any_of(feed.subscribers().begin(), feed.subscribers().end(),
                                  [](const rows::Subscriber& one) { return is_link(one.name()); });
  return {from_sortable(feed.floor()), feed.subscribers_size() > 0, linked};
}

void begin_cursors(std::string& row, const Rank& rank) {
  rows::FeedRow feed;
  CHECK(feed.ParseFromString(row));
  const std::string now = sortable(rank);
  feed.set_floor(now);
  for (rows::Subscriber& one : *feed.mutable_subscribers()) {
    if (one.cursor().empty()) one.set_cursor(now);
    if (one.name().empty() && one.mark().empty()) one.set_mark(now);
    if (one.cursor() < feed.floor()) feed.set_floor(one.cursor());
  }
  row = feed.SerializeAsString();
}

Result<Rank> committed_floor(Kv& kv, const FeedName& feed) {
  TRY(std::optional<KvValue> stored, kv.get(register_store_key(feed.key())));
  if (!stored) return Rank{};
  TRY(EntryView view, view_entry(stored->bytes));
  return view.committed && !view.tombstone ? feed_facts(view.row).floor : Rank{};
}

}  // namespace covey
