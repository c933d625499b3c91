// /v1/apply and /v1/export.
#pragma once

#include "features/apply/sections/sources.h"

namespace covey {

// All that `sources` refers to outlives the registry's use of it.
void add_apply_admin(AdminRegistry& admin, const AdminCore& core, const ApplySources& sources);

}  // namespace covey
