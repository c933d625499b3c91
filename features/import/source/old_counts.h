// What an old store has counted itself, apart from its listings.
#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "remote/s3_client.h"
#include "store/objects/imported/old_store.h"

namespace covey {

// What MinIO's scanner last found, by bucket. Null if the store does not tell.
// Errors: those of OldStore.
Task<Result<nlohmann::json>> minio_usage(S3Client& client);
// A figure of one bucket in that, such as "objectsCount"; 0 if there is none.
uint64_t usage_number(const nlohmann::json& usage, const std::string& bucket, const char* name);

// Whether the answer names MinIO as its server. `covey import s3` may be given a MinIO, too.
bool is_from_minio(const S3Reply& reply);

// As OldStore::count. MinIO and Ceph tell a count. `minio`: the store is known to be one.
Task<Result<OldCount>> count_old_bucket(S3Client& client, bool minio, std::string bucket);

}  // namespace covey
