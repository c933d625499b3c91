// The features of this program. The node, the command line and the simulation use the same list.
#pragma once

#include "features/hooks/feature.h"

namespace covey {

FeatureList make_features();

}  // namespace covey
