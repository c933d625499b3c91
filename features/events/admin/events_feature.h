#pragma once

#include "admin/core.h"
#include "features/events/core/events.h"

namespace covey {

// Adds the calls, problems and metrics of notifications.
void add_events_admin(AdminRegistry& admin, const AdminCore& core, Events& events);

}  // namespace covey
