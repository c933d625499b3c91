// What replicas and holders know of a stream row (adr/0017-notifications.md): whether the
// bucket has subscribers, and up to which rank their changes are told. features/events/core knows
// the rest.
#pragma once

#include <string>
#include <string_view>

#include "store/meta/kv.h"
#include "store/register/registers.h"

namespace covey {

// The changes of one bucket in one partition.
struct StreamName {
  PartitionId partition = 0;
  BucketId bucket;
  auto operator<=>(const StreamName&) const = default;
  RegisterKey key() const {
    return {TableId::kEventStreams, partition, std::string(bucket.view())};
  }
};
inline bool is_of_streams(TableId table) {
  return table == TableId::kEventStreams || table == TableId::kChanges ||
         table == TableId::kWaiting;
}
// The event stream that a row belongs to. The keys of heads, stream rows, change rows and waiting
// rows all begin with the bucket's id.
StreamName stream_of(PartitionId partition, std::string_view key);

// The subscriber of a link has the link's name behind this. No target has such a name.
inline constexpr char kLinkSubscriber = '@';
inline bool is_link(std::string_view subscriber) { return subscriber.starts_with(kLinkSubscriber); }

struct StreamFacts {
  Rank floor;  // every subscriber's cursor has passed it
  bool subscribed = false;
  bool linked = false;  // a link is among the subscribers
};
// A row that does not decode lets nothing be forgotten.
StreamFacts stream_facts(std::string_view row);

// Completes a stream row that is about to be sent under `rank`. New cursors begin there,
// above all others, and the floor is set.
void begin_cursors(std::string& row, const Rank& rank);

// The floor by this replica's own stream row. Zero unless that row is known to be committed.
// Errors: kCorrupt.
Result<Rank> committed_floor(Kv& kv, const StreamName& stream);

}  // namespace covey
