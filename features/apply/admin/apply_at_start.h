// `covey serve --apply FILE`.
#pragma once

#include "admin/registry.h"
#include "base/async/jobs.h"
#include "base/async/loop.h"
#include "store/table/control.h"

namespace covey {

// Applies the file. If that fails, the job "apply" tries again, and the node may serve: a far store
// that is away must not stop this one. All that is handed in outlives `scope`.
// Errors: the file has mistakes, and no file was applied before.
Task<Status> apply_at_start(std::string path, const AdminRegistry& admin, ControlTables& tables,
                            Pool& cpu, Jobs& jobs, Scope& scope);

}  // namespace covey
