#include "cluster/amnesia/sessions.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/codec.h"
#include "base/core/seeded_bug.h"

namespace covey {
namespace {

void write_start(Writer& w, const SessionStart& start) {
  w.varint(start.boot);
  w.u64(start.session);
  w.varint(start.recovered);
}

SessionStart get_start(Reader& r) {
  SessionStart start;
  start.boot = r.varint();
  start.session = r.u64();
  start.recovered = r.varint();
  return start;
}

void write_start(Writer& w, const Mark& mark) {
  w.varint(mark.boot);
  w.u64(mark.session);
  w.varint(mark.sequence);
}

Mark get_mark(Reader& r) {
  Mark mark;
  mark.boot = r.varint();
  mark.session = r.u64();
  mark.sequence = r.varint();
  return mark;
}

StartHistory get_history(Reader& r) {
  StartHistory history;
  while (!r.rest().empty() && history.size() < kStartHistoryMax) history.push_back(get_start(r));
  return history;
}

// Whether the remembered session is not in the history, or the next start had less than it.
bool contradicts(const StartHistory& history, const Mark& mark) {
  for (const SessionStart& one : history) {
    if (one.boot > mark.boot) return one.recovered < mark.sequence;
    if (one.boot == mark.boot && one.session != mark.session) return true;
  }
  return false;
}

}  // namespace

Verdict judge(const Mark& mark, const SessionStart& start, const StartHistory& history,
              bool lost_receipts) {
  if (mark == Mark() || SEEDED_BUG("witness-believes-all")) return Verdict::kFine;
  if (start.session == mark.session && start.boot == mark.boot) return Verdict::kFine;
  if (start.boot <= mark.boot) return Verdict::kCopied;
  const auto accepts_loss = [&mark](const SessionStart& one) {
    return one.session == kLossAccepted && one.boot > mark.boot;
  };
  if (std::ranges::any_of(history, accepts_loss)) return Verdict::kFine;
  const bool forgot = start.recovered < mark.sequence ||
                      (contradicts(history, mark) && !SEEDED_BUG("witness-history-ignored")) ||
                      (lost_receipts && !SEEDED_BUG("witness-stored-count-ignored"));
  return forgot ? Verdict::kForgot : Verdict::kFine;
}

std::string describe(Verdict verdict, const Mark& mark, const SessionStart& start) {
  // No start was counted: the node could not read what it has (box/damaged_start.h).
  if (verdict != Verdict::kFine && start.boot == 0) return "its metadata is damaged";
  if (verdict == Verdict::kForgot && start.recovered >= mark.sequence)
    return "its disk lost writes that were acknowledged before an earlier restart, which can "
           "happen when a backup or snapshot is restored";
  if (verdict == Verdict::kForgot)
    return fmt::format(
        "its disk lost acknowledged writes (it started at sequence {}, but other nodes recorded "
        "{}); possible causes are an old image, a snapshot, or a disk that lost synced data",
        start.recovered, mark.sequence);
  if (verdict == Verdict::kCopied)
    return fmt::format(
        "its disk is an outdated copy or a clone (the disk records startup {} at sequence {}, but "
        "other nodes recorded a different startup {} at sequence {})",
        start.boot, start.recovered, mark.boot, mark.sequence);
  return "no problem was found";
}

std::string encode(const WitnessRequest& request) {
  std::string out;
  Writer w(out);
  w.u8(static_cast<uint8_t>(request.ask));
  write_start(w, request.start);
  w.varint(request.heard.size());
  for (const WitnessRequest::Heard& one : request.heard) {
    w.raw(one.node.view());
    w.u64(one.session);
    w.varint(one.sequence);
  }
  return out + encode(request.history);
}

Result<WitnessRequest> decode_witness_request(std::string_view bytes) {
  Reader r(bytes);
  WitnessRequest request;
  uint8_t ask = r.u8();
  request.ask = static_cast<WitnessAsk>(ask);
  request.start = get_start(r);
  uint64_t count = r.varint();
  if (ask < 1 || ask > 3 || count > kHeardMax)
    return fail(ErrorCode::kInvalid, "malformed rollback check request");
  for (uint64_t i = 0; i < count && r.ok(); ++i) {
    WitnessRequest::Heard one;
    std::string_view id = r.raw(NodeId::kSize);
    one.node = NodeId::from_bytes(id).value_or(NodeId{});
    one.session = r.u64();
    one.sequence = r.varint();
    request.heard.push_back(one);
  }
  if (request.ask == WitnessAsk::kCheck) request.history = get_history(r);
  if (!r.done()) return fail(ErrorCode::kInvalid, "malformed rollback check request");
  return request;
}

std::string encode(const WitnessReply& reply) {
  std::string out;
  Writer w(out);
  w.u8(static_cast<uint8_t>(reply.verdict));
  write_start(w, reply.mark);
  w.u8(reply.cleared);
  if (const auto& rollbacks = reply.rollbacks) {
    w.u32(rollbacks->recoveries), w.u8(rollbacks->rejected ? 1 : 0);
    for (const NodeId& node : rollbacks->rejected_by) w.raw(node.view());
  }
  return out;
}

Result<WitnessReply> decode_witness_reply(std::string_view bytes) {
  Reader r(bytes);
  WitnessReply reply;
  uint8_t verdict = r.u8();
  reply.verdict = static_cast<Verdict>(verdict);
  reply.mark = get_mark(r);
  reply.cleared = r.u8() != 0;
  if (!r.rest().empty()) reply.rollbacks = {r.u32(), r.u8() != 0, {}};
  while (reply.rollbacks && !r.rest().empty())
    reply.rollbacks->rejected_by.push_back(
        NodeId::from_bytes(r.raw(NodeId::kSize)).value_or(NodeId{}));
  if (!r.done() || verdict > 2) return fail(ErrorCode::kInvalid, "malformed rollback check reply");
  return reply;
}

std::string encode(const StartHistory& history) {
  std::string out;
  Writer w(out);
  for (const SessionStart& start : history) write_start(w, start);
  return out;
}

Result<StartHistory> decode_start_history(std::string_view bytes) {
  Reader r(bytes);
  StartHistory history = get_history(r);
  if (!r.done() || history.empty())
    return fail(ErrorCode::kInvalid, "malformed node startup history");
  return history;
}

std::string encode(const Mark& mark) {
  std::string out;
  Writer w(out);
  write_start(w, mark);
  return out;
}

Result<Mark> decode_mark(std::string_view bytes) {
  Reader r(bytes);
  Mark mark = get_mark(r);
  if (!r.done()) return fail(ErrorCode::kCorrupt, "cannot decode a stored peer record");
  return mark;
}

}  // namespace covey
