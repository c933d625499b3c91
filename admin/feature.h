// What the admin calls of features use of the core. Each feature has one function that adds its
// calls, problems and metrics to the AdminRegistry. node/ calls it when the node begins to serve
// S3.
#pragma once

#include "admin/health_watch.h"
#include "admin/registry.h"
#include "admin/user_names.h"
#include "config/config.h"
#include "store/objects/buckets/buckets.h"
#include "store/objects/users/accounts.h"

namespace covey {

// What it refers to outlives the registry's use of it.
struct FeatureCore {
  const Clock& clock;
  const Config& config;  // a reload changes it
  const Topology& topology;
  const HealthWatch& health;
  UserNames& names;
  Accounts& accounts;
  Buckets& buckets;
};

}  // namespace covey
