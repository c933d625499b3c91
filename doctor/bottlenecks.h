// What limited a load of `covey bench`, from the counters of all boxes before and after it. Pure.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "proto/admin.api.h"

namespace covey {

struct LoadSample {
  api::LoadList boxes;
  api::Network network;
  std::set<std::string> members;  // the nodes that vote
};

// `gateway`: the node that got the requests of `result`.
std::vector<api::BenchUse> bottlenecks(const std::string& gateway, const api::BenchResult& result,
                                       const LoadSample& before, const LoadSample& after);

}  // namespace covey
