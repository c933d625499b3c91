// Which settings of its file a running node does not use yet.
#pragma once

#include <string>
#include <vector>

#include "config/config.h"

namespace covey {

// Their names, by what makes the node use them.
struct WaitingSettings {
  std::vector<std::string> reload, restart;
};
WaitingSettings waiting_settings(const Config& in_use, const Config& file);
// Takes over those that need no restart.
void reload_settings(Config& in_use, const Config& file);

}  // namespace covey
