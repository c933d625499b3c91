// The register tables of the event stream: what a mutation makes of each row. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/async/rng.h"
#include "proto/events.pb.h"
#include "store/objects/tables/tables.h"

namespace covey {

// The subscriber that stands for all watchers of a bucket has this name.
inline constexpr std::string_view kWatchers = "";

// nullptr: there is none of that name.
const rows::Subscriber* find_subscriber(const rows::EventStreamRow& stream, std::string_view name);
// An empty row where there is none. Errors: kCorrupt.
Result<rows::EventStreamRow> parse_stream(std::string_view row);

// A walk goes through the heads, the past versions and the graves, in the order of these tables'
// ids.
inline const std::string kWalkBegins(1, static_cast<char>(TableId::kHeads));
// Of two values of Subscriber::walk_at.
inline bool walk_is_before(std::string_view a, std::string_view b) {
  return !a.empty() && (b.empty() || a < b);
}

Mutation stream_mutation(Rng& rng, rows::StreamMutation::Kind kind, rows::EventStreamRow row);

// The key of the waiting row for the thing with this change row.
std::string waiting_key(std::string_view subscriber, std::string_view change_key);
struct WaitingName {
  std::string subscriber, change_key;
};
WaitingName waiting_name(std::string_view waiting_key);

// Stream rows are never removed: a replica that was away learns from the floor what it may
// forget. Refusals: kPreconditionFailed (the row follows a later generation, or has another floor).
class EventStreamTable final : public PlainTable {
 public:
  TableId id() const override { return TableId::kEventStreams; }
  Result<Write> apply(const std::optional<std::string>& current,
                      const Mutation& mutation) const override;
};

class ChangeTable final : public CompanionTable {
 public:
  TableId id() const override { return TableId::kChanges; }
  std::optional<std::pair<TableId, std::string>> head_of(std::string_view key) const override;
};

// An older event never replaces or removes a later one of the same thing: kPreconditionFailed.
class WaitingTable final : public PlainTable {
 public:
  TableId id() const override { return TableId::kWaiting; }
  Result<Write> apply(const std::optional<std::string>& current,
                      const Mutation& mutation) const override;
};

struct EventTables {
  std::vector<const RegisterTable*> all() const { return {&streams, &changes, &waiting}; }
  EventStreamTable streams;
  ChangeTable changes;
  WaitingTable waiting;
};

}  // namespace covey
