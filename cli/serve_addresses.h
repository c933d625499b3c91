// The ports of a node that `covey serve FOLDER` runs.
#pragma once

#include <string>
#include <vector>

#include "config/config.h"

namespace covey {

struct ServeAddresses {
  std::string s3, console;  // as given: ":9000", "127.0.0.1:9000"; empty: as before
  bool is_new = false;      // this is the store's first start
  bool clustered = false;   // other nodes know this one's ports, or will expect the usual ones
};

// The settings that have to change in `config`. Errors: usage_error(), kUnavailable (a port that
// was asked for is taken).
Result<std::vector<SettingValue>> address_settings(const Config& config,
                                                   const ServeAddresses& given);

}  // namespace covey
