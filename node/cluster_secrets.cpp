#include "node/cluster_secrets.h"

#include "base/core/log.h"
#include "box/folder_keys.h"
#include "box/metadata_place.h"
#include "cluster/layout/layout_store.h"

namespace covey {
namespace {

constexpr char kAccessKeysTable[] = "keys";  // store/objects/users/key_users.h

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
                  " holds another secret than the one that this node's keys are sealed with. Put "
                  "that one back, from a backup, and start it again: nothing is lost");
}

ClusterSecrets::ClusterSecrets(Deps deps, SecretRing& ring)
    : deps_(std::move(deps)),
      ring_(ring),
      rotation_(SecretRotation::Deps{deps_.runtime, deps_.peers, deps_.topology,
                                     deps_.storage.accounts().sealed(), deps_.config.secrets(),
                                     [this](const SecretRing& secrets) { return use(secrets); },
                                     [this] { return deps_.peers.renewed(); }},
                ring_) {}

Status ClusterSecrets::use(const SecretRing& secrets) {
  ring_ = secrets;
  TRY_STATUS(reseal_folder_key(deps_.config, secrets));
  keep_identity();
  std::vector<std::string> raw = raw_secrets(secrets);
  deps_.storage.accounts().use_secrets(raw);
  deps_.gossip.gossip().set_secrets(std::move(raw));
  return deps_.peers.set_secrets(secrets);
}

void ClusterSecrets::keep_identity() const {
  const Config& config = deps_.config;
  Status kept = save_identity_copy(identity_copy(config), deps_.identity, ring_, config.name);
  if (!kept) log_warn("{}: a rebuild could not give this node its id back", kept.error().message);
}

Json ClusterSecrets::json() const {
  SecretRotation::Progress progress = rotation_.progress();
  Json json;
  json["rotating"] = progress.phase != SecretRing::Phase::kSettled;
  json["phase"] = progress.phase == SecretRing::Phase::kSettled  ? "settled"
                  : progress.phase == SecretRing::Phase::kStaged ? "staged"
                                                                 : "active";
  json["forced"] = progress.forced;
  json["waits"] = progress.waits;
  json["away"] = progress.away;
  json["secret_id"] = progress.id;
  // They are told nothing, so they will have to be invited again.
  json["not_members"] = Json::array();
  auto layout = deps_.topology.layout();
  for (const MemberView& node : *deps_.gossip.members()) {
    bool member =
        layout && (layout->current.find(node.id) || (layout->next && layout->next->find(node.id)));
    if (!member && node.state <= MemberState::kSuspect)
      json["not_members"].push_back(node.meta.name);
  }
  return json;
}

std::vector<Problem> ClusterSecrets::problems() const {
  SecretRotation::Progress progress = rotation_.progress();
  if (progress.phase == SecretRing::Phase::kSettled) return {};
  std::string names;
  for (const std::string& name : progress.waits) names += (names.empty() ? "" : ", ") + name;
  Problem problem;
  problem.kind = "secret-rotation", problem.severity = Severity::kNote;
  problem.what = "secret rotation: " + (names.empty() ? "under way" : "waiting for " + names);
  if (progress.away)
    problem.next = {
        "start the nodes that it waits for, or go on without them: covey secret "
        "rotate --force"};
  return {problem};
}

}  // namespace covey
