#pragma once

#include "admin/feature.h"
#include "features/events/core/events.h"

namespace covey {

// Adds the calls, problems and metrics of notifications.
void add_events_admin(AdminRegistry& admin, const FeatureCore& core, Events& events);

}  // namespace covey
