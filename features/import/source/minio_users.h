// MinioUsers: brings a MinIO's users, groups, policies and service accounts here, with their
// secrets, and the key of its root. docs/reference/minio.md says what becomes of each.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "features/import/source/minio_expiries.h"
#include "proto/import.pb.h"
#include "remote/s3_client.h"

namespace covey {

class Accounts;

struct MinioUsersSurvey {
  // What comes. The root is not counted, and neither is what clashes.
  uint32_t users = 0, groups = 0, policies = 0, service_accounts = 0;
  // Sentences for people, without secrets.
  std::vector<std::string> notes;    // what cannot come, or will be different
  std::vector<std::string> clashes;  // what stays behind, because its name is taken here
};

class MinioUsers {
 public:
  // `client` and `accounts` outlive it. Of `import` it reads `id` and the key in `old`. The id may
  // be empty for survey().
  MinioUsers(Runtime runtime, S3Client& client, Accounts& accounts, rows::ImportRow import)
      : runtime_(runtime),
        client_(client),
        accounts_(accounts),
        import_(std::move(import)),
        expiries_(runtime, client, import_.old()) {}

  // What bring() would do. It writes nothing. Errors: kDenied (the key is not the root's),
  // kInvalid (the store is no MinIO, or its answer cannot be read), kConflict (the root's key is
  // here already, with another secret), those of S3Client::call and of ControlTables.
  Task<Result<MinioUsersSurvey>> survey();

  // Writes what differs, and removes what this import brought earlier and MinIO has lost since.
  // It changes nothing that was here before. Returns the id of the user who has the root's key
  // here. After an error it can be called again. Errors: as survey().
  // A service account comes only when its expiry is known: see MinioExpiries.
  Task<Result<std::string>> bring(MinioExpiries::Extent extent);

 private:
  Task<Result<MinioExport>> read_users_there(MinioExpiries::Extent extent);

  Runtime runtime_;
  S3Client& client_;
  Accounts& accounts_;
  rows::ImportRow import_;
  MinioExpiries expiries_;
};

// Removes all that this import has brought, for an import that is cancelled. After an error it can
// be called again. Errors: those of ControlTables.
Task<Status> remove_minio_users(Runtime runtime, Accounts& accounts, std::string import_id);

}  // namespace covey
