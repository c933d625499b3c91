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

}  // namespace

Verdict judge(const Mark& mark, const SessionStart& start) {
  if (mark == Mark() || SEEDED_BUG("witness-believes-all")) return Verdict::kFine;
  if (start.session == mark.session && start.boot == mark.boot) return Verdict::kFine;
  if (start.boot <= mark.boot) return Verdict::kCopied;
  return start.recovered < mark.sequence ? Verdict::kForgot : Verdict::kFine;
}

Mark admitted(const Mark& mark, const SessionStart& start) {
  return {start.boot, start.session, std::max(mark.sequence, start.recovered)};
}

std::string describe(Verdict verdict, const Mark& mark, const SessionStart& start) {
  // No start was counted: the node could not read what it has (box/damaged_start.h).
  if (verdict != Verdict::kFine && start.boot == 0) return "its metadata is damaged";
  if (verdict == Verdict::kForgot)
    return fmt::format(
        "its disk forgot writes it had acknowledged (it started with sequence {}, other nodes "
        "remember {}): an old image, a snapshot or a disk that lost what it had synced",
        start.recovered, mark.sequence);
  if (verdict == Verdict::kCopied)
    return fmt::format(
        "its disk is an old or a second copy (this is start {} with sequence {}, other nodes "
        "remember another start {} with sequence {})",
        start.boot, start.recovered, mark.boot, mark.sequence);
  return "nothing is wrong with it";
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
  return out;
}

Result<WitnessRequest> decode_witness_request(std::string_view bytes) {
  Reader r(bytes);
  WitnessRequest request;
  uint8_t ask = r.u8();
  request.ask = static_cast<WitnessAsk>(ask);
  request.start = get_start(r);
  uint64_t count = r.varint();
  if (ask < 1 || ask > 3 || count > kHeardMax)
    return fail(ErrorCode::kInvalid, "a malformed question to a witness");
  for (uint64_t i = 0; i < count && r.ok(); ++i) {
    WitnessRequest::Heard one;
    std::string_view id = r.raw(NodeId::kSize);
    one.node = NodeId::from_bytes(id).value_or(NodeId{});
    one.session = r.u64();
    one.sequence = r.varint();
    request.heard.push_back(one);
  }
  if (!r.done()) return fail(ErrorCode::kInvalid, "a malformed question to a witness");
  return request;
}

std::string encode(const WitnessReply& reply) {
  std::string out;
  Writer w(out);
  w.u8(static_cast<uint8_t>(reply.verdict));
  write_start(w, reply.mark);
  w.u8(reply.cleared);
  return out;
}

Result<WitnessReply> decode_witness_reply(std::string_view bytes) {
  Reader r(bytes);
  WitnessReply reply;
  uint8_t verdict = r.u8();
  reply.verdict = static_cast<Verdict>(verdict);
  reply.mark = get_mark(r);
  reply.cleared = r.u8() != 0;
  if (!r.done() || verdict > 2) return fail(ErrorCode::kInvalid, "a malformed answer of a witness");
  return reply;
}

std::string encode(const SessionStart& start) {
  std::string out;
  Writer w(out);
  write_start(w, start);
  return out;
}

Result<SessionStart> decode_session_start(std::string_view bytes) {
  Reader r(bytes);
  SessionStart start = get_start(r);
  if (!r.done() || start.session == 0)
    return fail(ErrorCode::kInvalid, "a malformed start of a node");
  return start;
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
  if (!r.done())
    return fail(ErrorCode::kCorrupt, "what is remembered of another node does not decode");
  return mark;
}

void put_trailer(std::string& head, Trailer trailer) {
  Writer w(head);
  w.u64(trailer.session);
  w.u64(trailer.sequence);
}

std::optional<Trailer> take_trailer(std::string& head) {
  if (head.size() < kTrailerBytes) return std::nullopt;
  Reader r(std::string_view(head).substr(head.size() - kTrailerBytes));
  Trailer trailer;
  trailer.session = r.u64();
  trailer.sequence = r.u64();
  head.resize(head.size() - kTrailerBytes);
  return trailer;
}

}  // namespace covey
