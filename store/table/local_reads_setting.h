// Whether the cluster's nodes ask for read leases (docs/internals/adr/0029-local-reads.md).
#pragma once

#include "store/table/control.h"

namespace covey {

inline constexpr const char* kLocalReadsTable = "local-reads";

inline bool are_local_reads_on(const ControlTables& tables) {
  return tables.get(kLocalReadsTable, "cluster") == "on";
}

// Errors: as ControlTables::put.
inline Task<Status> switch_local_reads(ControlTables& tables, bool on, TimePoint deadline) {
  return tables.put(kLocalReadsTable, "cluster", on ? "on" : "off", deadline);
}

}  // namespace covey
