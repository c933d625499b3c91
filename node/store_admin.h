// The parts of the admin API that need the object store: those of the core, and the features.
#pragma once

#include "admin/admin.h"
#include "admin/user_names.h"
#include "cluster/layout/cluster.h"
#include "node/s3_endpoint.h"
#include "node/storage.h"

namespace covey {

// Everything outlives the use of the registry. REQUIRES: the storage was started.
void add_store_admin(const ServerStage& node, const HealthWatch& health, const Cluster& cluster,
                     Storage& storage, UserNames& names, S3Endpoint& s3);

}  // namespace covey
