// The cluster's setting for self-healing (docs/internals/adr/0040-self-healing.md).
#pragma once

#include <chrono>
#include <cstdlib>
#include <string>

#include "store/table/control.h"

namespace covey {

inline constexpr const char* kSelfHealingTable = "self-healing";

struct SelfHealingSetting {
  std::chrono::seconds delay{0};  // 0: off
  bool paused = false;

  bool is_active() const { return delay.count() > 0 && !paused; }
};

// The delay and the pause are separate rows, so that changing one never undoes the other.
inline SelfHealingSetting self_healing_setting(const ControlTables& tables) {
  const std::string seconds = tables.get(kSelfHealingTable, "delay").value_or("0");
  return {std::chrono::seconds(std::strtoll(seconds.c_str(), nullptr, 10)),
          tables.get(kSelfHealingTable, "paused") == "yes"};
}

// Errors of both: as ControlTables::put.
inline Task<Status> set_self_healing_delay(ControlTables& tables, std::chrono::seconds delay,
                                           TimePoint deadline) {
  return tables.put(kSelfHealingTable, "delay", std::to_string(delay.count()), deadline);
}
inline Task<Status> pause_self_healing(ControlTables& tables, bool paused, TimePoint deadline) {
  return tables.put(kSelfHealingTable, "paused", paused ? "yes" : "no", deadline);
}

}  // namespace covey
