// The changes of a MinIO, from its ListenNotification: one answer that never ends, with a line of
// JSON for each event and an empty one each second.
#pragma once

#include <memory>
#include <set>
#include <string>

#include "remote/s3_client.h"
#include "store/objects/imported/old_store.h"

namespace covey {

// As OldStore::follow. `client` outlives the result. `buckets`: those that matter; none: all.
Task<Result<std::unique_ptr<OldChanges>>> listen_to_minio(S3Client& client,
                                                          std::set<std::string> buckets);

}  // namespace covey
