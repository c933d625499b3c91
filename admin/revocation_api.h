// RevocationApi: which nodes may still grant revoked access, and the end of all sessions.
#pragma once

#include "admin/core.h"

namespace covey {

class RevocationApi {
 public:
  RevocationApi(AdminRegistry& admin, const AdminCore& core);

 private:
  api::UnreachedNodes unreached() const;
  Task<Result<api::Empty>> end_all_sessions();
  std::vector<Problem> problems() const;

  const AdminCore core_;
};

}  // namespace covey
