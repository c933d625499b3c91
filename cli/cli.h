// The `covey` command line. Every command but `serve`, `init`, `join`, `meta rebuild` and `version`
// asks the running node through its admin socket.
#pragma once

#include "cli/command_table.h"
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

using ServeNode = int (*)(const Config&);  // `covey serve`; returns the exit code

// Parses the arguments and runs one command. No exception leaves it.
int run_cli(int argc, char** argv, ServeNode serve, std::vector<FeatureCommands*> features);

}  // namespace covey
