// FolderApi: /v1/folder: what `covey import folder` needs to fill a bucket over S3.
#pragma once

#include <string>

#include "admin/core.h"

namespace covey {

class FolderApi {
 public:
  // Everything outlives it.
  FolderApi(AdminRegistry& admin, const AdminCore& sources);

 private:
  // A session is stored nowhere, so a command that is killed leaves no key behind.
  Task<Result<api::FolderSession>> admit(api::FolderRequest request);
  // `owner`: an id; empty: the only user.
  Task<Result<BucketRef>> make_bucket(std::string name, std::string owner);
  Result<AccessKey> key_of(const std::string& user) const;

  AdminCore sources_;
};

}  // namespace covey
