// Reads the settings of one bucket from another S3 store. Each is checked by the code that checks a
// PUT of it here, and comes in the form in which a bucket here keeps it.
#pragma once

#include <string>
#include <vector>

#include "remote/s3_client.h"
#include "store/objects/imported/old_store.h"

namespace covey {

class Accounts;

struct SettingsOfOldBucket {
  OldSettings settings;
  // For people: what cannot come, or will be different. Sentences without the bucket's name.
  std::vector<std::string> notes;
};

// It writes nothing, and sends about ten requests. `client` and `accounts` outlive the task.
// `minio`: MinIO's extensions are read too.
// Errors: kNoSuchBucket; kInvalid (the key may not read the versioning or the lock, so the bucket
// cannot come); those of S3Client::call when the store or the line fails.
Task<Result<SettingsOfOldBucket>> read_bucket_settings(S3Client& client, Accounts& accounts,
                                                       std::string bucket, bool minio);

}  // namespace covey
