#include "features/events/core/watch.h"

#include <sodium.h>

#include "features/events/core/tables.h"
#include "store/objects/buckets/step.h"

namespace covey {
namespace {

constexpr uint8_t kWatchPositionFormat = 1;
constexpr int kWatchBase64 = sodium_base64_VARIANT_URLSAFE_NO_PADDING;
constexpr size_t kWatchPositionBytesMax = 4096;
constexpr size_t kWatchedEventsMax = 256;  // in one node's answer
constexpr Duration kWatchAnswerWithin = std::chrono::seconds(1);

using StreamsAnswered = std::map<StreamName, rows::WatchedStream>;

// A holder that was replaced may answer, too: the later position counts.
Task<StreamsAnswered> ask_holders(EventCalls& calls, const std::vector<Watched>& watched) {
  rows::EventCall call;
  call.set_verb(rows::EventCall::WATCH);
  for (const Watched& one : watched) {
    for (PartitionId partition : partitions_of(*one.bucket)) {
      rows::WatchedStream& stream = *call.add_streams();
      stream.set_bucket(std::string(one.bucket->id.view())), stream.set_partition(partition);
      auto known = one.position.ranks.find(partition);
      if (known != one.position.ranks.end()) stream.set_position(known->second);
    }
  }
  std::vector<EventCalls::Answer> answers =
      co_await calls.ask_all(calls.members(), std::move(call), kNoDeadline);
  StreamsAnswered streams;
  for (EventCalls::Answer& one : answers) {
    if (!one.answer) continue;
    for (rows::WatchedStream& stream : *one.answer->mutable_streams()) {
      rows::WatchedStream& best = streams[stream_of(stream.partition(), stream.bucket())];
      if (best.position() < stream.position()) best = std::move(stream);
    }
  }
  co_return streams;
}

Status take_answers(StreamsAnswered& streams, Watched& one, std::vector<WatchedEvent>& events) {
  const std::set<PartitionId> partitions = partitions_of(*one.bucket);
  for (PartitionId partition : partitions) {
    auto stream = streams.find({partition, one.bucket->id});
    if (stream != streams.end() && stream->second.forgotten())
      return fail(ErrorCode::kStale, "the changes after this position are no longer available");
  }
  for (PartitionId partition : partitions) {
    auto known = streams.find({partition, one.bucket->id});
    if (known == streams.end()) continue;
    rows::WatchedStream& stream = known->second;
    for (int i = 0; i < std::min(stream.events_size(), stream.positions_size()); ++i) {
      one.position.ranks[partition] = stream.positions(i);
      events.push_back({std::move(*stream.mutable_events(i)), one.position.text()});
    }
    one.position.ranks[partition] = stream.position();
  }
  return {};
}

// nullopt: this node does not hold the event stream.
Task<Result<std::optional<rows::WatchedStream>>> read_watched(RegisterService& registers,
                                                              const Clock& clock,
                                                              rows::WatchedStream asked,
                                                              size_t most, TimePoint deadline) {
  EventStreamHolder& holder = registers.streams();
  const StreamName name = stream_of(asked.partition(), asked.bucket());
  const std::optional<Ballot> ballot = holder.held(name.partition);
  std::optional<rows::WatchedStream> stream;
  if (!ballot) co_return stream;
  const Rank after =
      asked.position().empty() ? holder.last_rank(name.partition) : from_sortable(asked.position());
  CO_TRY(ChangePage page, co_await holder.page(name, *ballot, after, most, deadline));
  // Read after the page: the floor has then not passed any of its changes.
  CO_TRY(rows::EventStreamRow row, parse_stream(holder.row(name)));
  if (row.subscribers().empty()) co_return stream;
  stream = std::move(asked);
  stream->set_forgotten(after < from_sortable(row.floor()));
  if (stream->forgotten()) page.changes.clear();
  CO_TRY(std::vector<PlacedEvent> events,
         co_await events_of(registers, name.partition, page, clock, deadline));
  stream->set_position(sortable(page.reach));
  stream->set_more(page.more);
  for (PlacedEvent& one : events) {
    one.event.set_bucket(row.bucket()), one.event.set_owner(row.owner());
    *stream->add_events() = std::move(one.event);
    stream->add_positions(sortable(one.position));
  }
  co_return stream;
}

}  // namespace

std::string WatchPosition::text() const {
  std::string bytes;
  Writer w(bytes);
  w.u8(kWatchPositionFormat), w.raw(bucket.view());
  for (const auto& [partition, rank] : ranks)
    w.varint(partition), write_rank(w, from_sortable(rank));
  std::string text(sodium_base64_ENCODED_LEN(bytes.size(), kWatchBase64), '\0');
  sodium_bin2base64(text.data(), text.size(), reinterpret_cast<const unsigned char*>(bytes.data()),
                    bytes.size(), kWatchBase64);
  text.pop_back();
  return text;
}

std::optional<WatchPosition> WatchPosition::parse(std::string_view text) {
  char bytes[kWatchPositionBytesMax];
  size_t size = 0;
  if (sodium_base642bin(reinterpret_cast<unsigned char*>(bytes), sizeof bytes, text.data(),
                        text.size(), nullptr, &size, nullptr, kWatchBase64) != 0)
    return std::nullopt;
  Reader r(std::string_view(bytes, size));
  if (r.u8() != kWatchPositionFormat) return std::nullopt;
  WatchPosition position;
  position.bucket = BucketId::from_bytes(r.raw(BucketId::kSize)).value_or(BucketId{});
  while (r.ok() && !r.done()) {
    const auto partition = static_cast<PartitionId>(r.varint());
    position.ranks[partition] = sortable(read_rank(r));
  }
  return r.ok() ? std::optional(std::move(position)) : std::nullopt;
}

Task<Result<Watched>> begin_watch(EventCalls& calls, Subscriptions& subscriptions, BucketRef bucket,
                                  std::optional<WatchPosition> from, TimePoint deadline) {
  const std::set<PartitionId> partitions = partitions_of(*bucket);
  auto has_all = [&partitions](const WatchPosition& position) {
    return std::all_of(partitions.begin(), partitions.end(),
                       [&](PartitionId one) { return position.ranks.contains(one); });
  };
  if (from && (from->bucket != bucket->id || !has_all(*from)))
    co_return fail(ErrorCode::kInvalid,
                   "invalid stream position: it is truncated or belongs to another bucket");
  std::vector<Watched> one(1);
  CO_TRY(one[0].bucket, co_await subscriptions.keep_watched(bucket, deadline));
  CO_TRY_STATUS(co_await subscriptions.follow(one[0].bucket, deadline));
  one[0].position = from.value_or(WatchPosition{bucket->id, {}});
  for (int looks = 1; !has_all(one[0].position); ++looks) {
    const StreamsAnswered streams = co_await ask_holders(calls, one);
    for (const auto& [name, stream] : streams)
      if (!stream.forgotten()) one[0].position.ranks.emplace(name.partition, stream.position());
    if (has_all(one[0].position)) break;
    const bool go_on = co_await calls.pause(looks, deadline);
    if (!go_on)
      co_return fail(ErrorCode::kUnavailable,
                     "events are currently unavailable for some of the bucket's partitions");
  }
  co_return std::move(one[0]);
}

Task<Result<std::vector<WatchedEvent>>> next_watched(EventCalls& calls,
                                                     Subscriptions& subscriptions,
                                                     const Clock& clock,
                                                     std::vector<Watched>& watched,
                                                     TimePoint until) {
  for (Watched& one : watched) {
    auto now = co_await subscriptions.keep_watched(one.bucket, clock.after(kStepTimeout));
    if (now.is(ErrorCode::kNoSuchBucket)) co_return std::unexpected<Error>(std::move(now).error());
    if (now) one.bucket = std::move(*now);  // else the next call tries again
  }
  std::vector<WatchedEvent> events;
  for (int looks = 1;; ++looks) {
    StreamsAnswered streams = co_await ask_holders(calls, watched);
    for (Watched& one : watched) {
      CO_TRY_STATUS(take_answers(streams, one, events));
    }
    if (!events.empty()) co_return events;
    if (std::any_of(streams.begin(), streams.end(),
                    [](const auto& one) { return one.second.more(); }))
      looks = 0;
    const bool go_on = co_await calls.pause(looks, until);
    if (calls.stopping()) co_return fail(ErrorCode::kCancelled, "this node is shutting down");
    if (!go_on) co_return events;
  }
}

Task<rows::EventAnswer> answer_watch(RegisterService& registers, Runtime runtime,
                                     rows::EventCall call) {
  rows::EventAnswer answer;
  const TimePoint deadline = runtime.clock.after(kWatchAnswerWithin);
  const auto count = static_cast<size_t>(call.streams_size());
  // A busy event stream must not always use up the answer before the same others.
  const size_t start = count == 0 ? 0 : runtime.rng.below(count);
  size_t left = kWatchedEventsMax;
  for (size_t i = 0; i < count && left > 0 && runtime.clock.now() < deadline; ++i) {
    rows::WatchedStream asked = call.streams(static_cast<int>((start + i) % count));
    auto stream = co_await read_watched(registers, runtime.clock, std::move(asked), left, deadline);
    if (!stream || !*stream) continue;
    left -= std::min(left, static_cast<size_t>((*stream)->events_size()));
    *answer.add_streams() = std::move(**stream);
  }
  co_return answer;
}

}  // namespace covey
