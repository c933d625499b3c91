#include "config/live_config.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/log.h"
#include "base/core/text.h"

namespace covey {
namespace {

constexpr Duration kLookAtSettings = std::chrono::seconds(10);

}  // namespace

Result<std::shared_ptr<TlsContext>> load_tls(const Config& config) {
  if (config.tls_certificate.empty()) return std::shared_ptr<TlsContext>();
  return TlsContext::load(config.tls_certificate, config.tls_key);
}

Result<Reloaded> LiveConfig::reload() {
  auto done = take();
  if (!done)
    log_error("cannot reload the settings; keeping the current ones: {}", done.error().message);
  return done;
}

Result<Reloaded> LiveConfig::take() {
  TRY(Config fresh, load_config(config_.file));
  TRY_STATUS(refuse_new_mistakes(config_, fresh));
  TRY(auto tls, load_tls(fresh));
  waiting_ = waiting_settings(config_, fresh);
  Reloaded done{std::move(waiting_.reload), waiting_.restart};
  waiting_.reload.clear();
  const Config before = config_;
  reload_settings(config_, fresh);
  if (config_.tls_certificate.empty() == fresh.tls_certificate.empty()) {
    const auto& taken = done.taken;
    if (use_certificate(std::move(tls)) &&
        std::find(taken.begin(), taken.end(), "tls_certificate") == taken.end())
      done.taken.emplace_back("tls_certificate");
  }
  set_log_level(config_.log_level);
  on_change(before);
  log_info("reloaded {}{}{}", config_.file, done.taken.empty() ? "" : ": " + joined(done.taken),
           done.restart.empty() ? "" : "; restart required for " + joined(done.restart));
  return done;
}

Job LiveConfig::job() {
  Job job;
  job.name = "settings";
  job.pass = [this](Scope&) { return look(); };
  job.first_after = kLookAtSettings;
  job.pause = every(kLookAtSettings);
  return job;
}

// A certificate that was renewed needs no order to be used, since its files have their names
// already. Other changes wait for an operator, who may still be writing the file.
Task<Status> LiveConfig::look() {
  auto read = [file = config_.file] { return load_config(file); };
  Result<Config> fresh = co_await pool_.run(std::move(read));
  wrong_ = fresh ? std::string() : fresh.error().message;
  waiting_ = fresh ? waiting_settings(config_, *fresh) : WaitingSettings();
  auto tls = load_tls(config_);
  if (!tls && wrong_.empty()) wrong_ = tls.error().message;
  if (tls && use_certificate(std::move(*tls)))
    log_info("loaded the renewed certificate {}; new connections will use it",
             config_.tls_certificate);
  co_return Status();
}

std::vector<Problem> LiveConfig::problems() const {
  std::vector<Problem> problems;
  const std::string there = "on " + config_.name + ": ";
  if (!wrong_.empty()) {
    Problem problem;
    problem.kind = "settings-wrong", problem.node = config_.name;
    problem.what = fmt::format("node {} has invalid settings: {}", config_.name, wrong_);
    problem.over = "node " + config_.name + " now has valid settings";
    problem.means =
        "the node is still running with its previous settings, but would fail to start with the "
        "new ones";
    problem.next = {"fix the settings, then reload them " + there + "systemctl reload covey"};
    problems.push_back(std::move(problem));
  }
  for (const auto& [names, verb] :
       {std::pair(&waiting_.reload, "reload"), std::pair(&waiting_.restart, "restart")}) {
    if (names->empty()) continue;
    Problem problem;
    problem.kind = fmt::format("settings-want-{}", verb), problem.severity = Severity::kNote;
    problem.node = config_.name;
    problem.what = fmt::format("node {} has not yet applied changes in {}: {}", config_.name,
                               config_.file, joined(*names));
    problem.over = "node " + config_.name + " has applied its configuration file";
    problem.next = {fmt::format("{0} Covey {1}systemctl {0} covey", verb, there)};
    problems.push_back(std::move(problem));
  }
  return problems;
}

}  // namespace covey
