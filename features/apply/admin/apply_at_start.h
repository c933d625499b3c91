// `covey serve --apply FILE`.
#pragma once

#include "admin/registry.h"
#include "base/async/jobs.h"
#include "base/async/loop.h"

namespace covey {

// Applies the file. If that fails, the job "apply" tries again, and the node may serve: a far store
// that is away must not stop this one. All that is handed in outlives `scope`.
// Errors: the file has mistakes, and the cluster is new: it has no objects, and this node has
// created it (`has_founded`), or has refused every start since then.
Task<Status> apply_at_start(std::string path, std::string meta_dir, bool has_founded,
                            const AdminRegistry& admin, Pool& cpu, Jobs& jobs, Scope& scope);

}  // namespace covey
