// The text of `covey status`. It answers, in this order: whether everything is served, how full the
// cluster is, what may still fail, and what to do. Pure.
#pragma once

#include <string>
#include <vector>

#include "cli/screen.h"
#include "cli/status_facts.h"

namespace covey {

// `feature_facts` follow those of the core. `verbose` adds IDs, addresses, partitions and disks.
std::string status_text(const api::ClusterStatus& status,
                        const std::vector<StatusFact>& feature_facts, bool verbose,
                        const Screen& screen);

// Each problem with its consequence and its next steps.
std::string problems_text(const std::vector<api::Problem>& problems, int64_t now_ms,
                          const Screen& screen);

}  // namespace covey
