#include "store/register/event_stream_recorder.h"

#include <utility>

#include "base/core/check.h"
#include "base/core/seeded_bug.h"

namespace covey {

WriteObserver::OnOutcome EventStreamRecorder::on_send(const AcceptRequest& accept) {
  size_t changes = 0;
  for (const Companion& one : accept.companions) changes += one.name.table == TableId::kChanges;
  CHECK(changes <= 1);  // a rank is the position of one change row
  if (changes == 0 && accept.key.table != TableId::kEventStreams) return {};
  const StreamName stream = stream_of(accept.key.partition, accept.key.key);
  const Rank rank = accept.entry.rank;
  std::optional<std::string> stream_row;
  if (accept.key.table == TableId::kEventStreams) stream_row = accept.entry.row;
  if (stream_row) holdings_.streams.expect(stream, *stream_row);
  holdings_.streams.begin_write(stream.partition, rank, !accept.guard.empty());
  return [this, stream, rank, row = std::move(stream_row)](Sending outcome) {
    finish(stream, rank, row, outcome);
  };
}

// Readers of the stream wait for this write. If the ballot is still held afterwards, they assume
// that the row was either chosen or stored nowhere. Any other outcome must drop the ballot first.
void EventStreamRecorder::finish(const StreamName& stream, const Rank& rank,
                                 const std::optional<std::string>& stream_row, Sending outcome) {
  HeldEventStreams& streams = holdings_.streams;
  const bool chosen = outcome == Sending::kChosen;
  const bool nowhere = outcome == Sending::kNotSent || outcome == Sending::kStale;
  if (!chosen && !nowhere) holdings_.drop(stream.partition, rank.ballot);
  streams.end_write(stream.partition, rank);
  if (!holdings_.holds(stream.partition, rank.ballot)) return;
  if (stream_row) streams.set(stream, chosen ? *stream_row : streams.find(stream)->row);
  if (chosen && streams.on_change) streams.on_change(stream);
}

// Rows in doubt may be from before the link, or may have lost their change row to a cursor. Their
// client never got an answer, but both clusters have to agree on them.
void EventStreamRecorder::on_recommit(const RegisterKey& key, const Rank& rank, KeyState& state) {
  if ((state.chosen && state.companions.empty()) || SEEDED_BUG("link-bare")) return;
  const RegisterTable* table = tables_.find(key.table);
  const auto* stream = holdings_.streams.find(stream_of(key.partition, key.key));
  if (!stream || !stream->linked || !table || state.companions.size() >= kCompanionsMax) return;
  for (const Companion& one : state.companions)
    if (one.name.table == TableId::kChanges) return;
  auto change = table->change_of_settled(key.key, rank, clock_.wall_now());
  if (!change) return;
  Companion added;
  added.name = {change->table, std::move(change->key)};
  added.entry.row = std::move(change->row);
  state.companions.push_back(std::move(added));
}

}  // namespace covey
