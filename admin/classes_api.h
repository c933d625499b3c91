// ClassesApi: /v1/classes: the profiles of storage classes.
#pragma once

#include "admin/core.h"
#include "store/erasure/classes.h"

namespace covey {

class ClassesApi {
 public:
  // Everything outlives it.
  ClassesApi(AdminRegistry& admin, const AdminCore& core, StorageClasses& classes);

 private:
  api::ClassList list() const;
  Task<Result<api::ClassList>> set(api::ClassChange request);
  Task<Result<api::ClassList>> pause(bool paused);

  const AdminCore core_;
  StorageClasses& classes_;
};

// The class as S3 writes it, whatever its case. Errors: kInvalid, with all names.
Result<std::string> storage_class_named(std::string name);
// Errors: kInvalid (a node runs a release without profiles).
Status check_erasure_level(const Topology& topology);

}  // namespace covey
