// Decides which rows of users, groups, policies and keys an import from MinIO wants here. Pure.
#pragma once

#include <set>
#include <string>

#include "features/import/source/minio_export.h"
#include "features/import/source/minio_users.h"
#include "features/replication/users/rows.h"

namespace covey {

// What this cluster has.
struct UsersHere {
  SyncedRows rows;
  std::set<SyncedKey> brought;  // by this import. It changes and removes no other row
};

struct MinioPlan {
  SyncedRows wanted;  // all rows that belong to the import
  std::string root;   // the id of the user who has the root's key
  MinioUsersSurvey survey;
};

// Errors: kDenied (the key of `import` is not the root's), kConflict (it is here already, with
// another secret), kInvalid (Covey cannot have such a key).
Result<MinioPlan> plan_minio_users(const MinioExport& minio, const rows::ImportRow& import,
                                   const UsersHere& here, WallTime now);

}  // namespace covey
