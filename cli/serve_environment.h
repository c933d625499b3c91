// What `covey serve FOLDER` takes from the environment: Covey's variables, and MinIO's.
#pragma once

#include <string>
#include <vector>

#include "cli/setup.h"
#include "config/bootstrap.h"

namespace covey {

struct ServeEnvironment {
  Bootstrap bootstrap;
  SetupOptions first_start;  // name, zone and seeds
  std::string address, console_address;
  std::vector<std::string> volumes;  // MINIO_VOLUMES
  bool has_peers = false;            // COVEY_PEERS
  // COVEY_SETTINGS: all of covey.toml that this command does not set itself. nullopt: the file
  // stays.
  std::optional<std::string> settings_text;
  std::vector<SettingValue> settings;  // for every start
};

// Names MinIO's variables that it does not use, on standard error. Errors: usage_error().
Result<ServeEnvironment> read_serve_environment(bool as_minio);

// The arguments without the program's name. In the image, `covey-start` and the names of MinIO's
// programs are links to covey.
std::vector<std::string> with_implied_command(std::vector<std::string> arguments);

}  // namespace covey
