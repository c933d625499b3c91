// The `covey` command line. Every command but `serve`, `init`, `join`, `meta rebuild` and `version`
// asks the running node through its admin socket.
#pragma once

#include "cli/command.h"
#include "config/bootstrap.h"

namespace covey {

// `covey serve`; returns the exit code. The bootstrap may be null.
using ServeNode = int (*)(const Config&, const Bootstrap*);

inline constexpr const char* kDataTopic = "Buckets and users";
inline constexpr const char* kFlowsTopic = "Events, replication and migration";

struct CommandFamily {
  const char* topic;  // the heading of its commands in --help
  void (*add)(Command root);
};

// Parses the arguments and runs one command. No exception leaves it.
int run_cli(int argc, char** argv, ServeNode serve, const std::vector<CommandFamily>& features);

}  // namespace covey
