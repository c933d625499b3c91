// How MinIO decides, for the keys that an import has brought from it. MinIO reads the policies of
// AWS, but asks other questions: docs/reference/minio.md lists the differences. Pure.
#pragma once

#include "s3gw/access/authorize.h"

namespace covey {

// The id of the user who was the root of the MinIO that this key came from; empty: it came from
// none.
std::string_view minio_root_of(const Identity& who);
// Whether MinIO's rules decide for this sender in this bucket.
bool has_minio_rules(const Identity& who, const BucketState& bucket);

// As decide(). REQUIRES: has_minio_rules().
Decision decide_as_minio(const Asker& asker, const Question& what, const BucketState& bucket,
                         const ObjectFacts* object);
// As decide_alone(). REQUIRES: the sender has a minio_root_of().
Decision decide_alone_as_minio(const Asker& asker, const Action& action, std::string_view bucket);
// Whether ListBuckets shows this bucket to a sender who may not list all buckets. REQUIRES:
// has_minio_rules().
bool is_shown_as_minio(const Asker& asker, const BucketState& bucket);

}  // namespace covey
