// The state of the import as commands, the list of problems and /metrics tell it. Pure.
#pragma once

#include <optional>
#include <vector>

#include "features/import/core/imports.h"
#include "proto/admin.api.h"
#include "report/metric_text.h"
#include "report/problems.h"

namespace covey {

struct ImportFigures {
  ImportRef import;                    // null: there is none
  rows::ImportState state;             // all zero until a node has taken the import
  std::optional<uint64_t> room_bytes;  // for more objects in the cluster
  WallTime now;
};

// For the bodies that are still to come, at the recent pace. nullopt: nobody knows.
std::optional<uint64_t> import_seconds_left(const ImportFigures& figures);
api::ImportState describe_import(const ImportFigures& figures);
// They have no node, so that those of all nodes merge into one.
std::vector<Problem> import_problems(const ImportFigures& figures);
// Every node tells the same, for the whole cluster.
void tell_import(MetricText& out, const ImportFigures& figures);

}  // namespace covey
