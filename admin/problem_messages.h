// Problems as the admin API and other nodes get them. Both ways keep at most kProblemsTold.
#pragma once

#include "proto/admin.api.h"
#include "report/problems.h"

namespace covey {

std::vector<api::Problem> to_api(const std::vector<Problem>& problems);
// Skips those without a kind or a text.
std::vector<Problem> problems_from(const std::vector<api::Problem>& list);

}  // namespace covey
