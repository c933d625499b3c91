#include "node/ending.h"

#include <signal.h>
#include <unistd.h>

#include "base/core/log.h"
#include "box/damaged_start.h"
#include "box/rebirth.h"

namespace covey {
namespace {

// The same way out as any other stop.
void stop_this_process() { ::kill(::getpid(), SIGTERM); }

}  // namespace

void Ending::fail() {
  why_ = Why::kFailed;
  stop_this_process();
}

void Ending::stand_aside(const std::string& why) {
  log_error("stopping because this disk cannot serve: {}; see docs/operate/several-disks.md", why);
  why_ = Why::kClone;
  stop_this_process();
}

void Ending::make_way(const std::string& why) {
  log_error(
      "stopping because another process is running with this node's ID: {}. Stop the process that "
      "is running on the copied disk. To turn the copy into a separate node, move its meta_dir and "
      "data_dirs aside and run `covey join` on it. If there is no copy and this machine was rolled "
      "back to a snapshot, restart the node, which will then get a new ID",
      why);
  why_ = Why::kClone;
  stop_this_process();
}

void Ending::give_up_identity(const std::string& why, std::vector<Address> others) {
  if (why.starts_with(kDamagedWhy)) {
    Status may = may_give_up_damaged(config_, clock_.wall_now(), why);
    if (!may) {
      failing_ = may.error().message;
      log_error("{}", failing_);
      return;
    }
  }
  Rebirth rebirth;
  rebirth.why = why;
  rebirth.seeds = std::move(others);
  Status planned = plan_rebirth(config_, rebirth);
  if (!planned) {
    log_error("cannot switch to a new ID: {}; fix the error and restart the node",
              planned.error().message);
    return;
  }
  log_warn("restarting with a new ID; this node's data will be restored from the other nodes");
  reborn_ = true;
  stop_this_process();
}

// Nothing is changed while anything runs: the process does it between this start and the next.
Result<api::Empty> Ending::join(const api::JoinRequest& request) {
  TRY(joining_, joining_from(request));
  log_info("restarting to join cluster {}", joining_->cluster.hex());
  stop_this_process();
  return api::Empty();
}

std::vector<Problem> Ending::problems() const {
  if (failing_.empty()) return {};
  Problem problem;
  problem.kind = "metadata-damaged", problem.severity = Severity::kBroken;
  problem.node = config_.name, problem.what = "node " + config_.name + ": " + failing_;
  return {problem};
}

}  // namespace covey
