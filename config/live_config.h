// LiveConfig: the settings that this node runs with, and what its file says now. `covey reload` and
// SIGHUP take over what waiting_settings() lists so; everything else needs a restart.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/async/jobs.h"
#include "base/async/loop.h"
#include "config/config.h"
#include "config/waiting.h"
#include "report/problems.h"
#include "s3gw/http/tls.h"

namespace covey {

// Names of settings.
struct Reloaded {
  std::vector<std::string> taken, restart;  // had changed, or the file that it names had; needs one
};

// What `tls_certificate` names; null: it is not set. Errors: as TlsContext::load.
Result<std::shared_ptr<TlsContext>> load_tls(const Config& config);

class LiveConfig {
 public:
  // `pool` outlives it.
  LiveConfig(Config config, Pool& pool) : config_(std::move(config)), pool_(pool) {}

  // In use now. The reference stays valid; what a reload changes is seen through it.
  const Config& get() const { return config_; }
  // Whoever has copied a setting takes it anew. `before`: what was in use until now.
  std::function<void(const Config& before)> on_change = [](const Config&) {};
  // Serves S3 with this certificate from now on. False: it is the one in use, or there is no TLS.
  std::function<bool(std::shared_ptr<TlsContext>)> use_certificate =
      [](const std::shared_ptr<TlsContext>&) { return false; };

  // Takes over from the file what can change while this runs, and logs what needs a restart.
  // Settings with a mistake change nothing.
  Result<Reloaded> reload();
  // Looks at the file and at the certificate from time to time.
  Job job();
  std::vector<Problem> problems() const;

 private:
  Result<Reloaded> take();
  Task<Status> look();

  Config config_;
  Pool& pool_;
  WaitingSettings waiting_;  // as the file was at the last look
  std::string wrong_;        // why a start would fail now; empty: it would not
};

}  // namespace covey
