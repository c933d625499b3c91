// Witness: what passes through, and what other nodes say of themselves.
#include "cluster/amnesia/witness.h"

#include <algorithm>

#include "base/core/log.h"
#include "base/core/node_names.h"

namespace covey {
namespace {

// Status, pings and hints of slow disks tell nothing that anybody relies on.
bool relied_upon(PeerService service) {
  return service != PeerService::kWitness && service != PeerService::kAdmin &&
         service != PeerService::kSlowDisks;
}

// A node that may have forgotten answers no one; layouts are passed on all the same (its vote on
// the next one is LayoutRegister's to refuse).
bool needs_clearance(PeerService service) {
  return relied_upon(service) && service != PeerService::kLayout;
}

// Other messages take connections of their own, and often overtake each other.
bool travels_in_order(const PeerMessage& request) {
  return request.body.empty() && !request.body_back;
}

// Every exchange leaves its counts as evidence. A sequence that nobody relies on is left out,
// because noting it would cost a write.
Trailer counts_of(const Trailer& trailer) { return {trailer.session, 0, trailer.counters}; }

std::string unproven(const NodeId& node) {
  return "node " + node_name(node) + " has not yet passed the check for lost writes";
}

}  // namespace

Witness::Witness(Runtime runtime, Kv& kv, Peers& inner, bool fresh)
    : runtime_(runtime),
      inner_(inner),
      marks_(runtime, kv),
      start_check_(runtime, kv, marks_, *this, scope_, fresh),
      counts_(kv, marks_, start_check_) {
  auto& own = doors_[static_cast<size_t>(PeerService::kWitness)];
  own = std::make_unique<Door>(*this, PeerService::kWitness, nullptr);
  inner_.serve(PeerService::kWitness, *own);
}

Witness::~Witness() { CHECK(scope_.running() == 0); }

Status Witness::load() {
  TRY_STATUS(marks_.load());
  counts_.load();
  return start_check_.load();
}

void Witness::start(const Topology& topology) {
  topology_ = &topology;
  start_check_.begin(topology);
  scope_.spawn(marks_.run(scope_));
  scope_.spawn(tell_others());
}

void Witness::request_stop() {
  scope_.request_stop();
  marks_.wake();
  start_check_.wake();
}

Task<void> Witness::stop() {
  request_stop();
  co_await scope_.join();
}

void Witness::serve(PeerService service, PeerHandler& handler) {
  auto& door = doors_.at(static_cast<size_t>(service));
  door = std::make_unique<Door>(*this, service, &handler);
  inner_.serve(service, *door);
}

Result<Witness::Answer> Witness::take_answer(const NodeId& from, Result<PeerMessage> raw) {
  TRY(PeerMessage message, std::move(raw));
  TRY(const Trailer trailer, counts_.receive(from, message.head));
  return Answer{std::move(message), trailer};
}

// A rejected node must not act even through peers that know nothing of its loss.
bool Witness::is_silenced(PeerService service) const {
  return needs_clearance(service) && start_check_.rejected();
}

// The layout of a later recovery replaces all verdicts, so it may come from any member.
bool Witness::passes_unjudged(PeerService service, const Trailer& trailer) const {
  return !relied_upon(service) || (service == PeerService::kLayout && trailer.counters &&
                                   trailer.counters->recoveries > marks_.recoveries());
}

// ---- messages of other services

Task<Result<PeerMessage>> Witness::call(NodeId to, PeerService service, PeerMessage request,
                                        TimePoint deadline) {
  if (to == self()) co_return co_await inner_.call(to, service, std::move(request), deadline);
  if (is_silenced(service)) co_return fail(ErrorCode::kUnavailable, unproven(self()));
  put_trailer(request.head,
              counts_.trailer_for(to, relied_upon(service) && counts_.has_counters(to),
                                  travels_in_order(request)));
  auto raw = co_await inner_.call(to, service, std::move(request), deadline);
  CO_TRY(Answer answer, take_answer(to, std::move(raw)));
  bool trust = passes_unjudged(service, answer.trailer) || marks_.heard(to, answer.trailer);
  if (!trust) trust = co_await trusted(to, answer.trailer);
  // It may have acted, but on what it should not: the answer counts for nothing.
  if (!trust) co_return fail(ErrorCode::kTimeout, unproven(to));
  if (is_silenced(service)) co_return fail(ErrorCode::kTimeout, unproven(self()));
  co_return std::move(answer.message);
}

void Witness::tell(NodeId to, PeerService service, std::string head) {
  if (to != self()) {
    if (is_silenced(service)) return;
    const bool counted = relied_upon(service) || service == PeerService::kWitness;
    put_trailer(head, counts_.trailer_for(to, counted && counts_.has_counters(to), true));
  }
  inner_.tell(to, service, std::move(head));
}

Task<Result<PeerMessage>> Witness::Door::serve(NodeId from, PeerMessage request) {
  const bool remote = from != owner.self();
  Trailer trailer;
  if (remote) {
    CO_TRY(trailer, owner.counts_.receive(from, request.head));
    if (needs_clearance(service) && !owner.start_check_.cleared())
      co_return fail(ErrorCode::kUnavailable,
                     "this node is not voting yet: " + owner.start_check_.waits());
    const bool overtaken =
        (trailer.counters || relied_upon(service)) && owner.counts_.is_overtaken(from, trailer);
    const bool known =
        owner.marks_.heard(from, relied_upon(service) ? trailer : counts_of(trailer));
    bool trust = owner.passes_unjudged(service, trailer) || (known && !overtaken);
    if (!trust) trust = co_await owner.trusted(from, trailer);
    if (!trust) co_return fail(ErrorCode::kUnavailable, unproven(from));
  }
  Result<PeerMessage> answer = fail(ErrorCode::kUnavailable, "the request was not handled");
  if (inner)
    answer = co_await inner->serve(from, std::move(request));
  else
    answer = co_await owner.answer(from, std::move(request), trailer);
  if (answer && remote)
    put_trailer(answer->head, owner.counts_.trailer_for(from, trailer.counters.has_value(), false));
  co_return answer;
}

// ---- PeerService::kWitness

// The question is first sent with counters, which shows whether the peer's release knows them.
Task<Result<Witness::Answer>> Witness::ask(NodeId node, WitnessRequest request) {
  const bool tries_counters = !counts_.lacks_counters(node);
  for (bool with_counters = tries_counters;; with_counters = false) {
    if (!with_counters) request.history.clear();
    PeerMessage message;
    message.head = encode(request);
    put_trailer(message.head, counts_.trailer_for(node, with_counters, true));
    auto raw = co_await inner_.call(node, PeerService::kWitness, std::move(message),
                                    runtime_.clock.after(kWitnessTimeout));
    if (with_counters && raw.is(ErrorCode::kInvalid)) continue;
    CO_TRY(Answer answer, take_answer(node, std::move(raw)));
    if (tries_counters && !with_counters) counts_.note_lack_of_counters(node);
    co_return answer;
  }
}

Task<Result<WitnessReply>> Witness::ask_for_verdict(NodeId member) {
  WitnessRequest check{WitnessAsk::kCheck, start_check_.start(), {}, counts_.history_for(member)};
  CO_TRY(const Answer answer, co_await ask(member, std::move(check)));
  marks_.heard(member, counts_of(answer.trailer));
  co_return decode_witness_reply(answer.message.head);
}

// A session that is not the one remembered is judged first, by what the node says of its start.
Task<bool> Witness::trusted(NodeId node, Trailer trailer) {
  const std::shared_ptr<Vet> under_way = begin_vet(node);
  if (!under_way) co_return false;
  co_await under_way->done.wait();
  co_return under_way->passed&& marks_.heard(node, trailer);
}

// nullptr: this node is stopping.
std::shared_ptr<Witness::Vet> Witness::begin_vet(const NodeId& node) {
  if (scope_.stop_requested()) return nullptr;
  if (const auto under_way = vets_.find(node); under_way != vets_.end()) return under_way->second;
  auto begun = vets_[node] = std::make_shared<Vet>();
  scope_.spawn(vet(node));
  return begun;
}

Task<void> Witness::vet(NodeId node) {
  const Receipts before = marks_.receipts_of(node);
  WitnessRequest who;
  auto answer = co_await ask(node, std::move(who));
  Result<StartHistory> history = fail(ErrorCode::kUnavailable);
  if (answer) history = decode_start_history(answer->message.head);
  if (history) {
    const auto verdict = co_await admit(node, history->back(), *history, answer->trailer);
    if (!verdict)
      log_warn("rejecting messages from node {}: {}", node_name(node), to_string(verdict.error()));
  }
  auto it = vets_.find(node);
  std::shared_ptr<Vet> ended = std::move(it->second);
  vets_.erase(it);
  // Its session may also have been admitted by its own question meanwhile.
  ended->passed = marks_.of(node).session != before.session ||
                  (answer && answer->trailer.counters &&
                   answer->trailer.counters->received > before.reported) ||
                  before.reported == 0;
  ended->done.set();
}

Task<Result<Verdict>> Witness::admit(NodeId node, SessionStart start, StartHistory history,
                                     Trailer trailer) {
  const Mark mark = marks_.of(node);
  CO_TRY(const Verdict verdict,
         co_await marks_.admit(node, start, std::move(history), trailer.counters));
  if (verdict != Verdict::kFine && std::exchange(refused_[node], start.session) != start.session)
    log_warn("ignoring node {}: {}", node_name(node), describe(verdict, mark, start));
  co_return verdict;
}

Task<Result<PeerMessage>> Witness::answer(NodeId from, PeerMessage request, Trailer trailer) {
  CO_TRY(WitnessRequest asked, decode_witness_request(request.head));
  const uint32_t recoveries = trailer.counters ? trailer.counters->recoveries : marks_.recoveries();
  PeerMessage message;
  if (asked.ask == WitnessAsk::kWho)
    message.head =
        encode(trailer.counters ? counts_.history_for(from) : StartHistory{start_check_.start()});
  if (asked.ask == WitnessAsk::kHeard && recoveries >= marks_.recoveries()) hear(asked);
  if (asked.ask == WitnessAsk::kCheck) {
    if (recoveries > marks_.recoveries())
      co_return fail(ErrorCode::kUnavailable, "this node has not adopted the recovered layout yet");
    WitnessReply reply;
    reply.mark = marks_.of(from);
    CO_TRY(reply.verdict, co_await admit(from, asked.start, std::move(asked.history), trailer));
    reply.cleared = start_check_.cleared();
    if (trailer.counters) reply.rollbacks = start_check_.rollbacks();
    message.head = encode(reply);
  }
  co_return message;
}

// Somebody else relied on these nodes: this one remembers it as well, in case that one is away when
// it is asked for.
void Witness::hear(const WitnessRequest& request) {
  for (const WitnessRequest::Heard& one : request.heard) {
    if (one.node == self() || marks_.heard(one.node, Trailer{one.session, one.sequence})) continue;
    // An unknown session: judged by this node itself; then the next such hint counts.
    bool known = marks_.of(one.node) != Mark();
    if (known && topology_ && topology_->alive(one.node)) begin_vet(one.node);
  }
}

Task<void> Witness::tell_others() {
  uint64_t last_told = 0;
  // Much to tell is told less often.
  for (Duration pause{0};; pause = (1 + marks_.all().size() / 16) * (kHeardEvery - kHeardAfter)) {
    bool go_on = co_await scope_.sleep(runtime_.clock, pause);
    if (go_on) co_await marks_.changed_after(last_told);
    go_on = co_await scope_.sleep(runtime_.clock, kHeardAfter);
    if (!go_on) co_return;
    auto layout = topology_->layout();
    if (!layout || !start_check_.cleared()) continue;
    last_told = marks_.changes();
    WitnessRequest hint;
    hint.ask = WitnessAsk::kHeard;
    for (const Member& member : layout->current.members) {
      const Mark mark = marks_.of(member.id);
      if (mark == Mark() || hint.heard.size() >= kHeardMax) continue;
      hint.heard.push_back({member.id, mark.session, mark.sequence});
    }
    const std::string head = encode(hint);
    for (const Member& member : layout->current.members)
      if (member.id != self()) tell(member.id, PeerService::kWitness, head);
  }
}

}  // namespace covey
