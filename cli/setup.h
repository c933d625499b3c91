// What `covey init` and `covey join` share: where things stand on a box, and writing them.
#pragma once

#include <string>
#include <vector>

#include "cli/commands.h"
#include "peer/identity/identity.h"

namespace covey {

struct Places {
  std::string config, secret, meta, data;
};
// With --dir everything is in one folder; root without it gets the usual places.
Places places_for(const CliOptions& options);
// " --config FILE" where the file would not be found without it.
std::string config_argument(const Places& places);

// Says what is wrong, and returns the exit code.
int failed(const std::string& message, int code = kExitFailed);

// What prepare_folders() returned.
void print_notes(const std::vector<std::string>& notes);
// Of disks on which a full one ends the node.
void warn_of_disks(const Config& config);

// Writes a new covey.toml, and the secret unless it is null: then one is made, if there is none.
// Returns the exit code.
int write_setup(const CliOptions& options, const ClusterSecret* secret,
                const std::vector<std::string>& seeds);
// Runs the node that has these settings, or starts the service for it; returns the exit code.
int serve_from(const Places& places, ServeNode serve);

}  // namespace covey
