#include "remote/kms/external_keys.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/human.h"

namespace covey {
namespace {

constexpr Duration kKeyLookEvery =
    std::chrono::seconds(10);  // or more often, where keys serve briefly
constexpr int kLooksPerKey = 8;

}  // namespace

ExternalKeys::ExternalKeys(const Config& config, Clock& clock, EncryptionKeys& keys, Scope& scope)
    : config_(config), clock_(clock), keys_(keys) {
  if (config_.kms_url.empty()) return;
  service_ = std::make_unique<KmsClient>(config_, clock_);
  keys_.opened().use(*service_, scope, config_.kms_cache);
}

Job ExternalKeys::job() {
  Job job;
  job.name = "external-keys";
  job.pass = [this](Scope&) { return renew(); };
  job.pause = every(std::min<Duration>(kKeyLookEvery, Duration(config_.kms_cache) / kLooksPerKey));
  return job;
}

Task<Status> ExternalKeys::renew() {
  co_await service_->keep_known();  // also while no key is in use: the next one must find it so
  co_return co_await keys_.renew_opened();
}

// No load balancer should leave a node alone for it: most objects are not under such keys.
std::vector<Problem> ExternalKeys::problems() const {
  std::vector<Problem> problems;
  const auto trouble = keys_.trouble();
  const auto doubt = service_ ? service_->doubt(clock_.wall_now()) : std::nullopt;
  const std::string look =
      fmt::format("check that the service is running and reachable from {}: curl -v {}",
                  config_.name, config_.kms_url);
  if (trouble) {
    const bool away = trouble->why.code == ErrorCode::kUnavailable;
    Problem problem;
    problem.kind = away ? "kms-away" : "kms-refuses", problem.node = config_.name;
    if (trouble->closed) problem.severity = Severity::kBroken;
    problem.what = fmt::format("node {}: {}", config_.name, trouble->why.message);
    problem.over =
        fmt::format("node {}: external encryption keys are available again", config_.name);
    problem.means =
        trouble->closed
            ? fmt::format(
                  "requests for objects encrypted with external keys such as {} are rejected",
                  trouble->name)
            : fmt::format("cached external keys remain usable for at most another {}",
                          human_span(ms_of(config_.kms_cache)));
    if (away) problem.next = {look};
    problems.push_back(std::move(problem));
  }
  if (!doubt || (trouble && doubt->away)) return problems;
  Problem problem;
  problem.kind = doubt->away ? "kms-away" : "kms-unknown", problem.node = config_.name;
  problem.what = fmt::format("node {}: {}", config_.name, doubt->what);
  problem.over = fmt::format(
      "node {}: the credentials for the key management service are valid again", config_.name);
  problem.means = doubt->away ? "none of the service's keys are currently in use"
                              : "external encryption keys cannot be used without valid credentials";
  problem.next = {doubt->away ? look : fmt::format("on {}, {}", config_.name, doubt->next)};
  problems.push_back(std::move(problem));
  return problems;
}

}  // namespace covey
