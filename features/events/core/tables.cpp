#include "features/events/core/tables.h"

#include <algorithm>

#include "store/objects/buckets/bucket_register.h"
#include "store/objects/tables/change_rows.h"

namespace covey {
namespace {

template <class Message>
Result<Message> parse_stream_message(std::string_view bytes) {
  Message message;
  if (!message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
    return fail(ErrorCode::kCorrupt,
                "corrupt metadata record: cannot decode the event stream state");
  return message;
}

template <class Message>
Result<Message> parse_stream_body(const Mutation& mutation) {
  if (mutation.body.empty())
    return fail(ErrorCode::kInvalid, "internal error: empty event stream update");
  return parse_stream_message<Message>(std::string_view(mutation.body).substr(1));
}

void begin_walk(rows::Subscriber& link) {
  link.set_walk(link.walk() + 1), link.set_walk_at(kWalkBegins);
  link.clear_walk_again(), link.clear_passed_over();
}

// Its versions and graves still show what a link has missed. A walk that began again at each drop
// might never end.
void advance_link(rows::Subscriber& link, const rows::Subscriber& named) {
  link.set_passed_over(link.passed_over() + named.passed_over());
  if (named.cursor() <= link.cursor()) return;
  link.set_cursor(named.cursor());
  if (named.dropped_ms() == 0) return;
  if (link.walk_at().empty()) return begin_walk(link);
  link.set_walk_again(true);
}

// A subscriber that stays keeps how far it is.
rows::EventStreamRow followed(const rows::EventStreamRow& now, rows::EventStreamRow wanted) {
  for (rows::Subscriber& one : *wanted.mutable_subscribers()) {
    const rows::Subscriber* known = find_subscriber(now, one.name());
    // The walks of a link that is made again must not be taken for those of the old one.
    if (is_link(one.name())) one.set_walk(known ? known->walk() : wanted.generation() << 24);
    if (known) {
      one.set_walk_at(known->walk_at()), one.set_walk_again(known->walk_again());
      one.set_passed_over(known->passed_over());
    }
    if (one.wanted_walk() > (known ? known->wanted_walk() : 0)) begin_walk(one);
    if (!known) continue;
    one.set_cursor(known->cursor());
    one.set_dropped(known->dropped()), one.set_dropped_ms(known->dropped_ms());
    one.set_mark(known->mark()), one.set_mark_ms(known->mark_ms());
  }
  return wanted;
}

// False: the subscriber goes.
bool change_subscriber(rows::Subscriber& one, rows::StreamMutation::Kind kind,
                       const rows::Subscriber& named) {
  switch (kind) {
    case rows::StreamMutation::ADVANCE:
      if (is_link(one.name())) advance_link(one, named);
      if (named.cursor() <= one.cursor()) break;
      one.set_cursor(named.cursor());
      if (named.dropped() == 0) break;
      one.set_dropped(one.dropped() + named.dropped()), one.set_dropped_ms(named.dropped_ms());
      break;
    case rows::StreamMutation::ROLL:
      one.set_cursor(std::max(one.cursor(), one.mark()));
      one.clear_mark(), one.set_mark_ms(named.mark_ms());
      break;
    case rows::StreamMutation::WALKED:
      if (named.walk() == one.walk()) one.set_walk_at(named.walk_at());
      if (one.walk_at().empty() && one.walk_again()) begin_walk(one);
      break;
    case rows::StreamMutation::WALK:
      if (named.walk() == one.walk()) begin_walk(one);
      break;
    case rows::StreamMutation::FORGIVE:
      one.clear_dropped(), one.clear_dropped_ms(), one.clear_passed_over();
      break;
    // A watcher may have asked for more time meanwhile.
    case rows::StreamMutation::REMOVE: return one.until_ms() > named.until_ms();
    default: break;
  }
  return true;
}

}  // namespace

const rows::Subscriber* find_subscriber(const rows::EventStreamRow& stream, std::string_view name) {
  for (const rows::Subscriber& one : stream.subscribers())
    if (one.name() == name) return &one;
  return nullptr;
}

Result<rows::EventStreamRow> parse_stream(std::string_view row) {
  return parse_stream_message<rows::EventStreamRow>(row);
}

Mutation stream_mutation(Rng& rng, rows::StreamMutation::Kind kind, rows::EventStreamRow row) {
  rows::StreamMutation want;
  want.set_kind(kind);
  *want.mutable_row() = std::move(row);
  return new_mutation(rng, encode_mutation(kConditional, want));
}

std::string waiting_key(std::string_view subscriber, std::string_view change_key) {
  std::string key(change_key.substr(0, BucketId::kSize));
  return key.append(subscriber).append(1, '\0').append(change_key.substr(BucketId::kSize));
}

WaitingName waiting_name(std::string_view key) {
  const size_t end = key.find('\0', BucketId::kSize);
  if (end == std::string_view::npos) return {};
  return {std::string(key.substr(BucketId::kSize, end - BucketId::kSize)),
          std::string(key.substr(0, BucketId::kSize)).append(key.substr(end + 1))};
}

Result<RegisterTable::Write> EventStreamTable::apply(const std::optional<std::string>& current,
                                                     const Mutation& mutation) const {
  TRY(rows::StreamMutation want, parse_stream_body<rows::StreamMutation>(mutation));
  TRY(rows::EventStreamRow stream, parse_stream(current.value_or("")));
  if (!rows::StreamMutation::Kind_IsValid(want.kind()))
    return fail(ErrorCode::kInvalid, "unknown type of event stream update; upgrade this node");
  const std::string& floor = want.row().floor();
  if (!floor.empty() && floor != stream.floor())
    return fail(ErrorCode::kPreconditionFailed, "the event stream's start position has changed");
  if (want.kind() == rows::StreamMutation::FOLLOW) {
    if (want.row().generation() < stream.generation())
      return fail(ErrorCode::kPreconditionFailed, "the event stream already uses newer settings");
    stream = followed(stream, want.row());
  } else {
    auto& all = *stream.mutable_subscribers();
    for (auto one = all.begin(); one != all.end();) {
      const rows::Subscriber* named = find_subscriber(want.row(), one->name());
      one = !named || change_subscriber(*one, want.kind(), *named) ? one + 1 : all.erase(one);
    }
  }
  Write write;
  write.row = stream.SerializeAsString();
  return write;
}

std::optional<std::pair<TableId, std::string>> ChangeTable::head_of(std::string_view key) const {
  return std::pair(TableId::kHeads, thing_of(key).value_or(Thing()).head);
}

Result<RegisterTable::Write> WaitingTable::apply(const std::optional<std::string>& current,
                                                 const Mutation& mutation) const {
  TRY(rows::WaitingMutation want, parse_stream_body<rows::WaitingMutation>(mutation));
  TRY(rows::WaitingRow now, parse_stream_message<rows::WaitingRow>(current.value_or("")));
  if (want.row().event().change().sequencer() < now.event().change().sequencer())
    return fail(ErrorCode::kPreconditionFailed,
                "a newer event for the same object is already pending");
  Write write;
  write.tombstone = want.remove();
  if (!want.remove()) write.row = want.row().SerializeAsString();
  return write;
}

}  // namespace covey
