#include "node/secret_backup.h"

#include <fmt/format.h>

#include "store/meta/node_rows.h"

namespace covey {
namespace {

constexpr std::string_view kSecretBackupRow = "secret-backup";

}  // namespace

SecretBackup::SecretBackup(AdminRegistry& admin, const Config& config, const SecretRing& secrets,
                           const Topology& topology, Kv& kv)
    : config_(config), secrets_(secrets), topology_(topology), kv_(kv) {
  // An unreadable row only repeats the reminder.
  if (const auto row = kv.get(node_row_key(kSecretBackupRow)); row && *row)
    confirmed_id_ = (*row)->bytes;
  admin.on(api::kConfirmSecret, &SecretBackup::confirm, this);
  admin.problems.emplace_back([this] { return problems(); });
}

Task<Result<api::Empty>> SecretBackup::confirm(api::Secret copy) {
  const std::optional<ClusterSecret> secret = ClusterSecret::parse(copy.secret);
  const std::string id = secret_id(secrets_.use);
  if (!secret || secret_id(*secret) != id)
    co_return fail(ErrorCode::kInvalid,
                   "the backup does not match the current cluster secret; make a new backup with "
                   "`covey secret show`");
  WriteBatch batch;
  batch.put(node_row_key(kSecretBackupRow), id);
  batch.use_reserve();
  CO_TRY_STATUS(co_await kv_.write(std::move(batch)));
  confirmed_id_ = id;
  co_return api::Empty();
}

std::vector<Problem> SecretBackup::problems() const {
  const auto layout = topology_.layout();
  if (!layout || !layout->has_only(topology_.self()) || confirmed_id_ == secret_id(secrets_.use))
    return {};
  Problem problem;
  problem.kind = "secret-not-backed-up", problem.severity = Severity::kNote;
  problem.node = config_.name;
  problem.what = "the cluster secret has no confirmed backup";
  problem.means = fmt::format(
      "if {} is lost, no objects can be read, even from an intact data disk", config_.secret_file);
  problem.next = {"store the secret on another machine or disk: covey secret show",
                  "verify that copy: covey secret confirm"};
  if (config_.encrypt_folders)
    problem.next.push_back(fmt::format("also back up {}.folders", config_.secret_file));
  return {problem};
}

}  // namespace covey
