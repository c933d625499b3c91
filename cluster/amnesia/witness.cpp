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

// Zero is no session.
SessionStart session_of(const Witness::Start& start, Rng& rng) {
  SessionStart session{start.boot, 0, start.recovered};
  while (session.session == 0) session.session = rng.next();
  return session;
}

}  // namespace

Witness::Witness(Runtime runtime, Kv& kv, Peers& inner, Start start)
    : runtime_(runtime),
      inner_(inner),
      marks_(runtime, kv),
      start_check_(runtime, *this, scope_, session_of(start, runtime.rng), start.fresh) {
  auto& own = doors_[static_cast<size_t>(PeerService::kWitness)];
  own = std::make_unique<Door>(*this, PeerService::kWitness, nullptr);
  inner_.serve(PeerService::kWitness, *own);
}

Witness::~Witness() { CHECK(scope_.running() == 0); }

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

Task<Result<PeerMessage>> Witness::call(NodeId to, PeerService service, PeerMessage request,
                                        TimePoint deadline) {
  if (to == self()) co_return co_await inner_.call(to, service, std::move(request), deadline);
  put_trailer(request.head, trailer());
  auto answer = co_await inner_.call(to, service, std::move(request), deadline);
  if (!answer) co_return answer;
  auto trailer = take_trailer(answer->head);
  if (!trailer)
    co_return fail(ErrorCode::kInvalid, "node " + node_name(to) + " answers without a trailer");
  bool trust = !relied_upon(service) || marks_.heard(to, *trailer);
  if (!trust) trust = co_await trusted(to, *trailer);
  // It may have acted, but on what it should not: the answer counts for nothing.
  if (!trust)
    co_return fail(ErrorCode::kTimeout,
                   "node " + node_name(to) + " has not shown that its disk forgot nothing");
  co_return answer;
}

void Witness::tell(NodeId to, PeerService service, std::string head) {
  if (to != self()) put_trailer(head, trailer());
  inner_.tell(to, service, std::move(head));
}

Task<Result<PeerMessage>> Witness::Door::serve(NodeId from, PeerMessage request) {
  const bool remote = from != owner.self();
  if (remote) {
    auto trailer = take_trailer(request.head);
    if (!trailer) co_return fail(ErrorCode::kInvalid, "a message without a trailer");
    if (needs_clearance(service) && !owner.start_check_.cleared())
      co_return fail(ErrorCode::kUnavailable,
                     "this node does not vote yet: " + owner.start_check_.waits());
    bool trust = !relied_upon(service) || owner.marks_.heard(from, *trailer);
    if (!trust) trust = co_await owner.trusted(from, *trailer);
    if (!trust)
      co_return fail(ErrorCode::kUnavailable,
                     "node " + node_name(from) + " has not shown that its disk forgot nothing");
  }
  Result<PeerMessage> answer = fail(ErrorCode::kUnavailable, "not served");
  if (inner)
    answer = co_await inner->serve(from, std::move(request));
  else
    answer = co_await owner.answer(from, std::move(request));
  if (answer && remote) put_trailer(answer->head, owner.trailer());
  co_return answer;
}

// A session that is not the one remembered is judged first, by what the node says of its start.
Task<bool> Witness::trusted(NodeId node, Trailer trailer) {
  if (scope_.stop_requested()) co_return false;
  auto under_way = vets_.find(node);
  std::shared_ptr<Vet> mine =
      under_way == vets_.end() ? std::make_shared<Vet>() : under_way->second;
  if (under_way == vets_.end()) {
    vets_[node] = mine;
    scope_.spawn(vet(node));
  }
  co_await mine->done.wait();
  co_return marks_.heard(node, trailer);
}

Task<void> Witness::vet(NodeId node) {
  WitnessRequest who;
  PeerMessage request;
  request.head = encode(who);
  auto raw = co_await call(node, PeerService::kWitness, std::move(request),
                           runtime_.clock.after(kWitnessTimeout));
  if (raw) {
    auto start = decode_session_start(raw->head);
    if (start) {
      const Mark mark = marks_.of(node);
      auto verdict = co_await marks_.admit(node, *start);
      if (!verdict) {
        log_warn("messages of node {} are refused: {}", node_name(node),
                 to_string(verdict.error()));
      } else if (*verdict != Verdict::kFine &&
                 std::exchange(refused_[node], start->session) != start->session) {
        log_warn("node {} is ignored: {}", node_name(node), describe(*verdict, mark, *start));
      }
    }
  }
  auto it = vets_.find(node);
  std::shared_ptr<Vet> ended = std::move(it->second);
  vets_.erase(it);
  ended->done.set();
}

// ---- PeerService::kWitness

Task<Result<PeerMessage>> Witness::answer(NodeId from, PeerMessage request) {
  CO_TRY(WitnessRequest asked, decode_witness_request(request.head));
  PeerMessage message;
  if (asked.ask == WitnessAsk::kWho) message.head = encode(start_check_.start());
  if (asked.ask == WitnessAsk::kHeard) hear(asked);
  if (asked.ask == WitnessAsk::kCheck) {
    WitnessReply reply;
    reply.mark = marks_.of(from);
    CO_TRY(reply.verdict, co_await marks_.admit(from, asked.start));
    reply.cleared = start_check_.cleared();
    if (reply.verdict != Verdict::kFine &&
        std::exchange(refused_[from], asked.start.session) != asked.start.session)
      log_warn("node {} started, but {}; it gets a new id", node_name(from),
               describe(reply.verdict, reply.mark, asked.start));
    message.head = encode(reply);
  }
  co_return message;
}

// Somebody else relied on these nodes: this one remembers it as well, in case that one is away when
// it is asked for.
void Witness::hear(const WitnessRequest& request) {
  for (const WitnessRequest::Heard& one : request.heard) {
    if (one.node == self() || marks_.heard(one.node, {one.session, one.sequence})) continue;
    // An unknown session: judged by this node itself; then the next such hint counts.
    bool known = marks_.of(one.node) != Mark();
    if (!known || scope_.stop_requested() || vets_.contains(one.node)) continue;
    if (!topology_ || !topology_->alive(one.node)) continue;
    vets_[one.node] = std::make_shared<Vet>();
    scope_.spawn(vet(one.node));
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
