// The `covey` command line. Every command but `serve`, `init`, `join`, `meta rebuild` and `version`
// asks the running node through its admin socket.
#pragma once

#include <functional>

#include "box/join_plan.h"
#include "config/config.h"

namespace covey {

// Exit codes, for scripts.
enum ExitCode : int {
  kExitOk = 0,
  kExitFailed = 1,  // the cluster refused or failed, or is not healthy (status)
  kExitUsage = 2,   // wrong arguments, settings or names
  kExitNoNode = 3,  // no node answers on the admin socket
  kExitClone = 4,   // serve: another process runs under this node's id; do not restart this one
};

// `covey meta rebuild`.
struct RebuildOptions {
  bool node = false, cluster = false;  // exactly one of them is set
  bool replace = false;                // move existing metadata aside
  bool accept_loss = false;
};

// Commands that work on the node's own files. They return the exit code.
struct LocalCommands {
  std::function<int(const Config&)> serve;
  std::function<int(const Config&, const RebuildOptions&)> rebuild;
  // For `covey join`, as box/join_box.h has them.
  std::function<Result<Box>(const Config&)> look;
  std::function<Status(const Config&, const Joining&)> join;
};

// Parses the arguments and runs one command. No exception leaves it.
int run_cli(int argc, char** argv, const LocalCommands& local);

}  // namespace covey
