// What `covey init` and `covey join` share: where things stand on a box, and writing them.
#pragma once

#include <string>
#include <vector>

#include "cli/cli.h"
#include "cli/role_options.h"
#include "peer/identity/identity.h"

namespace covey {

struct SetupOptions {
  std::string dir, name, zone, token;
  std::vector<std::string> seeds, data_dirs, advertise;
  bool serve = false, yes = false, listen = false;
  RoleOptions role;
  std::vector<SettingValue> settings;  // further ones
};

struct Places {
  std::string config, secret, meta, data;
};
// With --dir everything is in one folder; root without it gets the usual places.
Places places_for(const Cli& cli, const SetupOptions& options);

// Writes a new covey.toml, and the secret unless it is null: then one is made, if there is none.
Status write_setup(const Places& places, const SetupOptions& options, const ClusterSecret* secret);
// Runs the node that has these settings, or starts the service for it.
Exit serve_from(const Places& places, ServeNode serve);

Exit run_join(const Cli& cli, const SetupOptions& options, ServeNode serve);

}  // namespace covey
