#include "cluster/secrets/secret_rotation.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/codec.h"
#include "base/core/log.h"

namespace covey {
namespace {

using Phase = SecretRing::Phase;
constexpr Duration kIdlePause = std::chrono::seconds(1);
constexpr Duration kStepPause = std::chrono::milliseconds(200);
constexpr Duration kAwayPause = std::chrono::seconds(1);
constexpr Duration kAskTimeout = std::chrono::seconds(2);
constexpr Duration kResealTimeout = std::chrono::seconds(30);
constexpr Duration kResealTurn = std::chrono::seconds(2);  // the members take turns
constexpr size_t kIdBytesMax = 32;

enum class RotationVerb : uint8_t { kState = 1, kStage = 2 };

bool same(const ClusterSecret& a, const ClusterSecret& b) { return a.bytes == b.bytes; }

bool same(const SecretRing& a, const SecretRing& b) {
  return a.phase == b.phase && a.forced == b.forced && same(a.use, b.use) &&
         (a.settled() || same(a.other, b.other));
}

std::string state_request() {
  std::string request;
  Writer(request).u8(static_cast<uint8_t>(RotationVerb::kState));
  return request;
}

const char* phase_text(Phase phase) {
  switch (phase) {
    case Phase::kStaged: return "the new secret is stored and accepted";
    case Phase::kActive: return "the new secret is in use";
    default: return "the old secret is no longer accepted";
  }
}

}  // namespace

SecretRotation::SecretRotation(Deps deps, SecretRing ring)
    : deps_(std::move(deps)), ring_(std::move(ring)) {
  deps_.peers.serve(PeerService::kSecrets, *this);
}

SecretRotation::Progress SecretRotation::progress() const {
  const Phase phase = ring_.settled() && awaits_others_ ? Phase::kActive : ring_.phase;
  return {phase, ring_.forced, waits_, away_, hex_encode(secret_id(ring_.use))};
}

void SecretRotation::in_use_elsewhere(const std::string& raw) {
  if (ring_.phase == Phase::kStaged && raw == raw_secret(ring_.other)) next_in_use_ = true;
}

bool SecretRotation::takes_part(const NodeId& node) const {
  auto layout = deps_.topology.layout();
  return layout && (layout->member(node) != nullptr || layout->gateway(node) != nullptr);
}

bool SecretRotation::skips(const Member& member) const {
  const bool is_away = !deps_.topology.alive(member.id);
  if (deps_.topology.layout()->member(member.id) == nullptr) return ring_.forced || is_away;
  return ring_.forced && is_away;
}

uint64_t SecretRotation::to_reseal() const {
  uint64_t rows = 0;
  for (const SealedTable* table : deps_.sealed) rows += table->to_reseal();
  return rows;
}

SecretRotation::State SecretRotation::own_state() const {
  State state{ring_.phase, ring_.forced, secret_id(ring_.use), {}, to_reseal(), deps_.renewed()};
  if (!ring_.settled()) state.other = secret_id(ring_.other);
  return state;
}

std::string SecretRotation::stage_request() const {
  std::string request;
  Writer writer(request);
  writer.u8(static_cast<uint8_t>(RotationVerb::kStage));
  writer.bytes(secret_id(ring_.use));
  writer.bytes(raw_secret(ring_.other));
  return request;
}

// On disk first, then everywhere it is used. Errors: kConflict (another change came before).
Task<Status> SecretRotation::change(SecretRing from, SecretRing to) {
  if (changing_ || !same(ring_, from))
    co_return fail(ErrorCode::kConflict,
                   "this node's secrets are being changed by another operation");
  changing_ = true;
  auto write = [place = deps_.place, to] { return replace_secrets(place, to); };
  Status written = co_await deps_.runtime.cpu.run(std::move(write));
  changing_ = false;
  if (!written) co_return written;
  ring_ = to;
  next_in_use_ = false;
  waits_.clear(), away_ = false;  // were said of what was before
  reseal_at_.reset();
  Status used = deps_.use(ring_);
  if (!used) log_error("cannot use the cluster secrets: {}", to_string(used.error()));
  log_info("secret rotation: {}", phase_text(ring_.phase));
  co_return used;
}

Task<Status> SecretRotation::rotate(bool force, ClusterSecret next) {
  auto layout = deps_.topology.layout();
  if (!layout || !takes_part(deps_.peers.self()))
    co_return fail(ErrorCode::kUnavailable,
                   "this node is not a member of a cluster yet; rotate the secret on a member");
  if (ring_.settled()) {
    if (layout->joint())
      co_return fail(ErrorCode::kUnavailable,
                     "a layout change is in progress; rotate the secret when it has finished (see "
                     "`covey status`)");
    SecretRing staged = ring_.staged(next);
    CO_TRY_STATUS(co_await change(ring_, staged));
  }
  if (force && !ring_.settled() && !ring_.forced) {
    SecretRing forced = ring_;
    forced.forced = true;
    CO_TRY_STATUS(co_await change(ring_, forced));
  }
  co_return Status();
}

// In two steps, so that the key of the folders is sealed anew while the old secret opens it.
Task<Status> SecretRotation::catch_up(ClusterSecret current) {
  const SecretRing active = SecretRing(ring_.use).staged(current).activated();
  CO_TRY_STATUS(co_await change(ring_, active));
  const SecretRing settled = active.settled_down();
  co_return co_await change(active, settled);
}

// Errors: kConflict, kStale: this node stays with what it has.
Task<Status> SecretRotation::take(std::string_view from_id, ClusterSecret next) {
  if (same(ring_.use, next) || (!ring_.settled() && same(ring_.other, next))) co_return Status();
  if (ring_.phase == Phase::kActive)
    co_return fail(ErrorCode::kConflict, "another secret rotation is still in progress");
  if (from_id != secret_id(ring_.use))
    co_return fail(ErrorCode::kStale, "this node's secret differs from the secret being replaced");
  if (!ring_.settled() && secret_id(ring_.other) < secret_id(next))
    co_return fail(ErrorCode::kConflict,
                   "another rotation started at the same time and takes priority");
  SecretRing staged = ring_.staged(next);
  co_return co_await change(ring_, staged);
}

Task<Result<PeerMessage>> SecretRotation::serve(NodeId from, PeerMessage request) {
  if (!takes_part(from))
    co_return fail(ErrorCode::kDenied,
                   "only nodes in the layout may take part in a secret rotation");
  Reader reader(request.head);
  auto verb = static_cast<RotationVerb>(reader.u8());
  if (verb == RotationVerb::kStage) {
    std::string from_id(reader.bytes());
    std::string_view raw = reader.bytes();
    ClusterSecret next;
    if (!reader.done() || raw.size() != next.bytes.size())
      co_return fail(ErrorCode::kInvalid, "malformed secret rotation message");
    std::copy(raw.begin(), raw.end(), reinterpret_cast<char*>(next.bytes.data()));
    CO_TRY_STATUS(co_await take(from_id, next));
  } else if (verb != RotationVerb::kState) {
    co_return fail(ErrorCode::kInvalid, "unknown secret rotation message; upgrade this node");
  }
  State state = own_state();
  PeerMessage reply;
  Writer writer(reply.head);
  writer.u8(static_cast<uint8_t>(state.phase));
  writer.u8(state.forced);
  writer.bytes(state.use);
  writer.bytes(state.other);
  writer.u64(state.to_reseal);
  writer.u8(state.renewed);
  co_return reply;
}

Task<void> SecretRotation::ask(Member& member, std::string request) const {
  PeerMessage message;
  message.head = std::move(request);
  auto answer = co_await deps_.peers.call(member.id, PeerService::kSecrets, std::move(message),
                                          deps_.runtime.clock.after(kAskTimeout));
  if (!answer) {
    member.error = answer.error().message;
    co_return;
  }
  Reader reader(answer->head);
  State state;
  uint8_t phase = reader.u8();
  state.forced = reader.u8() != 0;
  state.use = std::string(reader.bytes());
  state.other = std::string(reader.bytes());
  state.to_reseal = reader.u64();
  state.renewed = reader.u8() != 0;
  if (reader.done() && phase <= 2 &&
      std::max(state.use.size(), state.other.size()) <= kIdBytesMax) {
    state.phase = static_cast<Phase>(phase);
    member.state = std::move(state);
  } else {
    member.error = "malformed reply";
  }
}

// What each of the others says; not this node.
Task<std::vector<SecretRotation::Member>> SecretRotation::ask_members() const {
  std::vector<Member> members;
  auto layout = deps_.topology.layout();
  auto add = [&](const Layout& part) {
    for (const auto& member : part.members) {
      bool known = std::any_of(members.begin(), members.end(),
                               [&](const Member& m) { return m.id == member.id; });
      if (!known && member.id != deps_.peers.self())
        members.push_back({member.id, member.name, std::nullopt, {}});
    }
  };
  add(layout->current);
  if (layout->next) add(*layout->next);
  for (const GatewayNode& gateway : layout->gateways)
    if (gateway.id != deps_.peers.self() && deps_.topology.alive(gateway.id))
      members.push_back({gateway.id, gateway.name, std::nullopt, {}});
  Scope scope;
  for (Member& member : members) scope.spawn(ask(member, state_request()));
  co_await scope.join();
  co_return members;
}

// Staged: everybody is to be staged, then this node goes on.
Task<void> SecretRotation::spread(std::vector<Member>& members) {
  SecretRing before = ring_;
  std::string use = secret_id(ring_.use), next = secret_id(ring_.other);
  bool ahead = next_in_use_;
  for (Member& member : members) {
    if (!member.state) continue;
    if (member.state->use == next) ahead = true;
    bool behind = member.state->use == use && member.state->other != next &&
                  (member.state->phase == Phase::kSettled || member.state->other > next);
    if (!behind) continue;
    member.state.reset();
    co_await ask(member, stage_request());
  }
  if (!same(ring_, before)) co_return;
  waits_.clear(), away_ = false;
  for (const Member& member : members) {
    if (skips(member)) continue;
    bool alive = deps_.topology.alive(member.id);
    if (!member.state) {
      waits_.push_back(member.name + (alive ? " (" + member.error + ")" : ""));
      away_ |= !alive;
    } else if (member.state->use != next && member.state->other != next) {
      waits_.push_back(member.name + " (busy with another rotation)");
    }
  }
  if (!ahead && !waits_.empty()) co_return;
  SecretRing active = before.activated();
  Status changed = co_await change(before, active);
  if (!changed) waits_.push_back("this node: " + changed.error().message);
}

// Active: everybody is to use the new secret, also for the connections that it has, and nothing to
// be sealed under the old one.
Task<void> SecretRotation::finish(std::vector<Member>& members) {
  SecretRing before = ring_;
  std::string use = secret_id(ring_.use);
  std::vector<std::string> waits;
  bool away = false;
  uint64_t sealed = to_reseal();
  int64_t turn = 0;
  for (const Member& member : members) {
    bool alive = deps_.topology.alive(member.id);
    turn += alive && member.id < deps_.peers.self();
    if (skips(member)) continue;
    if (member.state && member.state->use == use && member.state->renewed) {
      sealed += member.state->to_reseal;
      continue;
    }
    std::string why = member.state ? " (switching to the new secret)"
                      : alive      ? " (" + member.error + ")"
                                   : "";
    waits.push_back(member.name + why);
    away |= !alive;
  }
  waits_ = std::move(waits), away_ = away;
  if (!waits_.empty() || !deps_.renewed()) co_return;
  if (sealed == 0) {
    SecretRing settled = before.settled_down();
    awaits_others_ = true;
    Status changed = co_await change(before, settled);
    if (!changed) waits_.push_back("this node: " + changed.error().message);
    co_return;
  }
  TimePoint now = deps_.runtime.clock.now();
  if (!reseal_at_) reseal_at_ = now + turn * kResealTurn;
  if (now < *reseal_at_ || to_reseal() == 0) co_return;
  for (SealedTable* table : deps_.sealed) {
    Status resealed = co_await table->reseal(deps_.runtime.clock.after(kResealTimeout));
    if (!resealed) waits_.push_back("re-encryption of stored keys: " + resealed.error().message);
  }
}

// "Done" must hold for the cluster: the operator may stop this node as soon as it is reported. A
// member that is down ends the wait, because the others then report that they need it.
Task<void> SecretRotation::await_others() {
  std::vector<Member> members = co_await ask_members();
  if (!ring_.settled()) co_return;
  waits_.clear();
  for (const Member& member : members)
    if (member.state && member.state->phase == Phase::kActive && !skips(member))
      waits_.push_back(member.name);
  const auto is_missed = [this](const Member& one) {
    return !skips(one) && !deps_.topology.alive(one.id);
  };
  awaits_others_ = !waits_.empty() && std::ranges::none_of(members, is_missed);
}

Task<void> SecretRotation::step() {
  std::vector<Member> members = co_await ask_members();
  if (ring_.settled()) co_return;
  std::string use = secret_id(ring_.use), other = secret_id(ring_.other);
  bool forced = std::any_of(members.begin(), members.end(), [&](const Member& m) {
    return m.state && m.state->forced && (m.state->use == use || m.state->use == other) &&
           (m.state->other == use || m.state->other == other);
  });
  if (forced && !ring_.forced) {
    SecretRing wanted = ring_;
    wanted.forced = true;
    (void)co_await change(ring_, wanted);
  }
  if (ring_.phase == Phase::kStaged) {
    co_await spread(members);
  } else if (ring_.phase == Phase::kActive) {
    co_await finish(members);
  }
}

Job SecretRotation::job() {
  Job job;
  job.name = "secret-rotation";
  job.pass = [this](Scope&) { return look(); };
  job.pause = [this] {
    return ring_.settled() && !awaits_others_ ? kIdlePause : away_ ? kAwayPause : kStepPause;
  };
  job.progress = [this] {
    JobProgress progress;
    if (under_way()) progress.doing = "distributing a new cluster secret";
    return progress;
  };
  return job;
}

Task<Status> SecretRotation::look() {
  if (ring_.settled() && awaits_others_) {
    co_await await_others();
  } else if (ring_.settled()) {
    waits_.clear(), away_ = false;
  } else if (deps_.topology.layout()) {
    co_await step();
  }
  co_return Status();
}

}  // namespace covey
