// LocalReadsApi: /v1/local-reads: the switch for read leases, and what they save this node.
#pragma once

#include "admin/core.h"
#include "store/register/local_reads.h"

namespace covey {

class LocalReadsApi {
 public:
  // Everything outlives it.
  LocalReadsApi(AdminRegistry& admin, const AdminCore& core, LocalReads& reads);

 private:
  api::LocalReads show() const;
  Task<Result<api::LocalReads>> set(bool on);
  void tell(MetricText& out) const;

  const AdminCore core_;
  LocalReads& reads_;
};

}  // namespace covey
