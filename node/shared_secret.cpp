#include "node/shared_secret.h"

#include <fmt/format.h>

#include "base/core/log.h"
#include "peer/identity/private_file.h"
#include "peer/identity/sealed_secrets.h"

namespace covey {
namespace {

constexpr Duration kSharedSecretPause = std::chrono::seconds(5);
constexpr size_t kSeenSecretsMax = 200;

std::string seen_line(const ClusterSecret& secret) { return hex_encode(secret_id(secret)) + "\n"; }

}  // namespace

SharedSecret::SharedSecret(Deps deps)
    : deps_(std::move(deps)),
      seen_file_(deps_.config.secret_file + ".seen"),
      seen_(read_settings(seen_file_).value_or("")) {}

bool SharedSecret::has_seen(const ClusterSecret& secret) const {
  return seen_.find(seen_line(secret)) != std::string::npos;
}

Status SharedSecret::remember(const ClusterSecret& secret) {
  if (has_seen(secret)) return {};
  const std::string line = seen_line(secret);
  std::string seen = seen_ + line;
  if (seen.size() > kSeenSecretsMax * line.size()) seen.erase(0, line.size());
  TRY_STATUS(replace_private(seen_file_, seen));
  seen_ = std::move(seen);
  return {};
}

void SharedSecret::on_rotation(const SecretRing& ring) {
  if (ring.phase == SecretRing::Phase::kStaged) return;
  // After a failure, follow() finds a gap in the list. check() reports a file that is out of date.
  if (!ring.settled() && has_seen(ring.other)) (void)remember(ring.use);
  const auto shared = parse_secrets(read_settings(deps_.file).value_or(""));
  if (!shared || shared->use.bytes != ring.use.bytes)
    (void)replace_private(deps_.file, ring.use.hex() + "\n");
}

Task<Status> SharedSecret::follow(ClusterSecret wanted) {
  const ClusterSecret current = deps_.rotation.ring().use;
  // The list is new or has a gap, as after `covey join`, so the file may be the older of the two.
  if (!has_seen(current)) {
    CO_TRY_STATUS(remember(wanted));
    CO_TRY_STATUS(remember(current));
  }
  if (wanted.bytes == current.bytes) co_return Status();
  if (!deps_.was_member && !deps_.topology.layout()) {
    log_info("this node has not joined a cluster yet; switching to the new secret in {}",
             deps_.file);
    co_return co_await deps_.rotation.catch_up(wanted);
  }
  if (has_seen(wanted)) co_return fail(ErrorCode::kStale, "the secret is outdated");
  CO_TRY_STATUS(co_await deps_.rotation.rotate(false, wanted));
  log_info("rotating to the new secret in {}", deps_.file);
  co_return Status();
}

Task<Status> SharedSecret::check() {
  const std::function<std::string()> read = [file = deps_.file] {
    return read_settings(file).value_or("");
  };
  const std::string text = co_await deps_.cpu.run(read);
  if (deps_.rotation.under_way() || text.empty() || is_sealed(text))
    checked_ = Status();
  else if (const auto shared = parse_secrets(text))
    checked_ = co_await follow(shared->use);
  else
    checked_ = fail(ErrorCode::kInvalid, "expected 64 hexadecimal digits");
  co_return Status();
}

Job SharedSecret::job() {
  return {.name = "shared-secret",
          .pass = [this](Scope&) { return check(); },
          .pause = every(kSharedSecretPause)};
}

std::vector<Problem> SharedSecret::problems() const {
  if (checked_) return {};
  Problem problem;
  problem.kind = "shared-secret", problem.severity = Severity::kWarning;
  problem.node = deps_.config.name;
  problem.what = fmt::format("node {} cannot use the secret in {}: {}", problem.node, deps_.file,
                             checked_.error().message);
  problem.means = "a new node, or a node that loses its volume, may be unable to join";
  problem.next = {
      "write the output of `covey secret show` to that file, or to its Secret on Kubernetes",
      "or write a new secret there to start a rotation: openssl rand -hex 32"};
  return {problem};
}

}  // namespace covey
