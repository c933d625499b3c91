#include "node/cluster_secrets.h"

#include "base/core/log.h"
#include "box/folder_keys.h"
#include "box/metadata_place.h"
#include "cluster/layout/layout_store.h"

namespace covey {
namespace {

constexpr char kAccessKeysTable[] = "keys";  // store/objects/users/key_users.h
constexpr uint64_t kInvitationSecondsMax = 30 * 24 * 3600;

Task<Result<api::Invitation>> invite(Invitations& invitations, api::InviteRequest request) {
  if (request.expires_s < 1 || request.expires_s > kInvitationSecondsMax)
    co_return fail(
        ErrorCode::kInvalid,
        "the lifetime of an invitation must be between 1s and 30d, for example --expires 1h");
  const std::chrono::seconds valid(request.expires_s);
  CO_TRY(std::string token, invitations.invite(valid));
  if (!request.to.empty()) {
    CO_TRY_STATUS(co_await invitations.visit(request.to, valid));
  }
  co_return api::Invitation{std::move(token), request.expires_s};
}

Task<Result<PeerMessage>> give_name(Invitations& invitations, std::string question) {
  CO_TRY(const NameRequest request, decode_name_request(question));
  co_return co_await peer_answer(encode(invitations.give_name(request)));
}

}  // namespace

// A node that is alone would take whatever secret it is given, and seal new keys with it: nobody
// tells it of another. Where there are others it is cut off until it has theirs.
Status check_secret(const Config& config, Kv& kv, Storage& storage) {
  TRY(std::optional<LayoutState> layout, load_layout(kv));
  if (!layout || layout->joint() || layout->current.members.size() != 1) return {};
  if (storage.accounts().tables().list(kAccessKeysTable).empty() ||
      !storage.accounts().users().list().empty())
    return {};
  return fail(ErrorCode::kInvalid,
              config.secret_file +
                  " does not contain the secret that this node's keys are encrypted with. Restore "
                  "that secret from a backup and restart the node; no data has been lost");
}

ClusterSecrets::ClusterSecrets(Deps deps, SecretRing& ring)
    : deps_(std::move(deps)),
      ring_(ring),
      rotation_(SecretRotation::Deps{deps_.runtime, deps_.peers, deps_.topology,
                                     deps_.storage.accounts().sealed(), deps_.config.secrets(),
                                     [this](const SecretRing& secrets) { return use(secrets); },
                                     [this] { return deps_.peers.renewed(); }},
                ring_),
      for_gateways_(
          {deps_.identity, ring_, deps_.gossip, deps_.topology,
           [this](const ClusterSecret& secret) { deps_.scope.spawn(catch_up(secret)); }}) {
  if (!deps_.shared_file.empty())
    shared_.emplace(SharedSecret::Deps{deps_.config, deps_.runtime.cpu, deps_.topology, rotation_,
                                       deps_.shared_file, deps_.was_member});
}

void ClusterSecrets::start_jobs(Jobs& jobs) {
  jobs.start(deps_.scope, rotation_.job());
  if (shared_) jobs.start(deps_.scope, shared_->job());
}

Task<void> ClusterSecrets::catch_up(ClusterSecret secret) {
  log_info("this gateway missed a secret rotation; switching to the new cluster secret");
  const Status taken = co_await rotation_.catch_up(secret);
  if (!taken) log_warn("cannot switch to the new secret: {}", to_string(taken.error()));
}

Status ClusterSecrets::use(const SecretRing& secrets) {
  ring_ = secrets;
  TRY_STATUS(reseal_folder_key(deps_.config, secrets));
  keep_identity();
  if (shared_) shared_->on_rotation(secrets);
  std::vector<std::string> raw = raw_secrets(secrets);
  deps_.storage.accounts().use_secrets(raw);
  deps_.gossip.gossip().set_secrets(std::move(raw));
  return deps_.peers.set_secrets(secrets);
}

void ClusterSecrets::keep_identity() const {
  const Config& config = deps_.config;
  Status kept = save_identity_copy(identity_copy(config), deps_.identity, ring_, config.name);
  if (!kept)
    log_warn("{}; `covey meta rebuild` will be unable to restore this node's ID",
             kept.error().message);
}

void ClusterSecrets::add_to(AdminRegistry& admin, Invitations& invitations) {
  admin.on(api::kInvite, invite, std::ref(invitations));
  admin.on(api::kGetRotation, &ClusterSecrets::rotation, this);
  admin.on(api::kRotateSecret, &ClusterSecrets::rotate, this);
  admin.on(api::kShowSecret, [this](api::SecretRequest) { return api::Secret{ring_.use.hex()}; });
  admin.questions.emplace(kNameAsked, std::bind_front(give_name, std::ref(invitations)));
  admin.problems.emplace_back([this] { return problems(); });
  if (shared_) admin.problems.emplace_back([this] { return shared_->problems(); });
  admin.status.emplace_back([this](api::ClusterStatus& status) {
    if (api::Rotation now = rotation(); now.rotating) status.secret_rotation = std::move(now);
  });
}

Task<Result<api::Rotation>> ClusterSecrets::rotate(api::RotateRequest request) {
  const ClusterSecret next = ClusterSecret::random();
  CO_TRY_STATUS(co_await rotation_.rotate(request.force, next));
  co_return rotation();
}

api::Rotation ClusterSecrets::rotation() const {
  const SecretRotation::Progress progress = rotation_.progress();
  api::Rotation now{.rotating = progress.phase != SecretRing::Phase::kSettled,
                    .phase = progress.phase == SecretRing::Phase::kSettled  ? "settled"
                             : progress.phase == SecretRing::Phase::kStaged ? "staged"
                                                                            : "active",
                    .forced = progress.forced,
                    .waits = progress.waits,
                    .away = progress.away,
                    .secret_id = progress.id};
  // They are told nothing, so they will have to be invited again.
  auto layout = deps_.topology.layout();
  const Gossip::Members seen = deps_.gossip.members();
  for (const MemberView& node : *seen) {
    bool member =
        layout && (layout->member(node.id) != nullptr || layout->gateway(node.id) != nullptr);
    if (!member && node.state <= MemberState::kSuspect) now.not_members.push_back(node.meta.name);
  }
  for (size_t i = 0; layout && i < layout->gateways.size(); ++i)
    if (const GatewayNode& one = layout->gateways[i]; !deps_.topology.alive(one.id))
      now.gateways_off.push_back(one.name + " (" + short_name(one.id) + ")");
  return now;
}

std::vector<Problem> ClusterSecrets::problems() const {
  SecretRotation::Progress progress = rotation_.progress();
  if (progress.phase == SecretRing::Phase::kSettled) return {};
  const std::string names = joined(progress.waits);
  Problem problem;
  problem.kind = "secret-rotation", problem.severity = Severity::kNote;
  problem.what = "secret rotation: " + (names.empty() ? "in progress" : "waiting for " + names);
  if (progress.away)
    problem.next = {
        "start the offline nodes, or continue without them: covey secret rotate --force"};
  return {problem};
}

}  // namespace covey
