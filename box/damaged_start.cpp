#include "box/damaged_start.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/log.h"
#include "box/rebirth.h"
#include "cluster/amnesia/sessions.h"
#include "cluster/amnesia/trailer.h"
#include "config/own_addresses.h"
#include "gossip/ring/layout.h"
#include "peer/identity/identity.h"
#include "peer/identity/secrets.h"

namespace covey {
namespace {

constexpr Duration kRebirthAskTimeout = std::chrono::seconds(1);
constexpr Duration kAskAgain = std::chrono::milliseconds(500);
constexpr size_t kMembersMin = 3;  // of fewer, none can take the place of another
constexpr std::string_view kAdvice =
    "run `covey meta rebuild --cluster --replace` on this node to rebuild the metadata from the "
    "data directories, or see \"When metadata is lost\" in docs/operate/recovery.md";

}  // namespace

DamagedStart::DamagedStart(const Config& config, Runtime runtime, std::string why)
    : config_(config), runtime_(runtime), why_(std::move(why)) {}

DamagedStart::~DamagedStart() { CHECK(scope_.running() == 0); }

Status may_give_up_damaged(const Config& config, WallTime now, const std::string& why) {
  TRY(size_t before, damages_of_today(config, now));
  if (before < kDamagesPerDayMax) return {};
  return fail(
      ErrorCode::kIo,
      fmt::format(
          "this node's metadata is damaged, and was already damaged {} times in the last 24 hours, "
          "which suggests a failing disk or memory. Replace the faulty hardware, then {} ({})",
          before, kAdvice, why));
}

Status DamagedStart::may_give_up() const {
  TRY_STATUS(may_give_up_damaged(config_, runtime_.clock.wall_now(), why_));
  if (members_.size() >= kMembersMin) return {};
  return fail(ErrorCode::kUnavailable,
              fmt::format("cannot start: this node's metadata is damaged, and there are too few "
                          "other nodes to restore it from; {} ({})",
                          kAdvice, why_));
}

Task<Result<bool>> DamagedStart::run() {
  CO_TRY(NodeIdentity identity, load_or_create_identity(config_.identity_file()));
  CO_TRY(SecretRing secrets, load_secrets(config_.secrets()));
  self_ = identity.id;
  auto members = load_members(config_.member_file());
  if (members) members_ = std::move(*members);
  CO_TRY_STATUS(may_give_up());
  log_error(
      "this node is not voting because its metadata is damaged: {}. Checking whether the other "
      "nodes can restore it",
      why_);
  auto rpc = parse_listen(config_.listen_rpc);
  PeersOptions options{*UvLoop::current(), identity, secrets, *rpc};
  options.relay_listen = relay_address(config_);
  peers_ = make_grpc_peers(std::move(options));
  CO_TRY_STATUS(peers_->start());
  for (const KnownMember& member : members_)
    if (member.id != self_) peers_->set_addresses(member.id, {member.rpc});
  const bool enough = co_await majority_votes();
  co_await scope_.join();
  co_await peers_->stop();
  if (enough) {
    Rebirth rebirth;
    rebirth.why = kDamagedWhy + why_;
    for (const KnownMember& member : members_)
      if (member.id != self_) rebirth.seeds.push_back(member.gossip);
    CO_TRY_STATUS(plan_rebirth(config_, rebirth));
    co_return true;
  }
  if (scope_.stop_requested()) co_return false;
  co_return fail(ErrorCode::kUnavailable,
                 fmt::format("this node's metadata is damaged, and too few other nodes are "
                             "available to restore it ({} of {}). Start the other nodes first, "
                             "then this node. If most nodes have lost their metadata, {} ({})",
                             vote_.size(), members_.size() - 1, kAdvice, why_));
}

Task<bool> DamagedStart::majority_votes() {
  std::vector<NodeId> all;
  for (const KnownMember& member : members_) all.push_back(member.id);
  while (session_ == 0) session_ = runtime_.rng.next();
  const TimePoint until = runtime_.clock.after(kOthersWithin);
  while (runtime_.clock.now() < until && !scope_.stop_requested()) {
    vote_.clear();
    Scope round;
    for (const NodeId& member : all)
      if (member != self_) round.spawn(ask(member));
    co_await round.join();
    if (is_majority(all, vote_)) co_return true;
    (void)co_await scope_.sleep(runtime_.clock, kAskAgain);
  }
  co_return false;
}

// A start that has nothing: whoever remembers this node says that it forgot.
Task<void> DamagedStart::ask(NodeId member) {
  WitnessRequest check;
  check.ask = WitnessAsk::kCheck;
  check.start.session = session_;
  PeerMessage request;
  request.head = encode(check);
  put_trailer(request.head, {session_, 0});
  auto answer = co_await peers_->call(member, PeerService::kWitness, std::move(request),
                                      runtime_.clock.after(kRebirthAskTimeout));
  if (!answer || !take_trailer(answer->head)) co_return;
  auto reply = decode_witness_reply(answer->head);
  if (reply && reply->cleared) vote_.push_back(member);
}

}  // namespace covey
