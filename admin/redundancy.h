// How much data the cluster stores, and how much of it has fewer copies than it should. Pure.
#pragma once

#include <optional>
#include <vector>

#include "admin/health.h"
#include "store/objects/quotas/size_book.h"

namespace covey {

// nullopt: no partition of any bucket was counted, so the figures would be zero for no reason.
std::optional<api::Contents> contents_of(const Sizes& sizes, WallTime now);

// nullopt: every data replica responds and has confirmed its blocks. `sizes` may be null.
std::optional<api::ReducedRedundancy> reduced_redundancy(const Layout& layout,
                                                         const std::vector<NodeView>& nodes,
                                                         const Sizes* sizes);

}  // namespace covey
