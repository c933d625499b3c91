// `covey serve --apply FILE`.
#pragma once

#include "admin/registry.h"
#include "base/async/jobs.h"
#include "base/async/loop.h"

namespace covey {

// Applies the file. If that fails, the job "apply" tries again, and the node may serve: a far store
// that is away must not stop this one. All that is handed in outlives `scope`.
// Errors: the file has mistakes, and the cluster has no objects.
Task<Status> apply_at_start(std::string path, const AdminRegistry& admin, Pool& cpu, Jobs& jobs,
                            Scope& scope);

}  // namespace covey
