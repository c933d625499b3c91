// Who may bring versions and removals into a bucket, as a link does. Pure.
//
// Such a sender chooses ids, dates, ACLs and locks. So s3:ReplicateObject and s3:ReplicateDelete
// count by themselves only where a statement names them. A sender who has them otherwise (the
// owner, "s3:*") also needs every ordinary action that they stand in for. Else a policy that allows
// "s3:*" and denies s3:DeleteObjectVersion would not protect any version.
#pragma once

#include <string_view>

#include "s3gw/access/authorize.h"

namespace covey {

enum class Replicating : uint8_t {
  kObject,  // versions, their tags, ACL and locks
  kDelete,  // delete markers and removals
};

// REQUIRES: `key` is not empty.
Decision decide_replication(const Asker& asker, Replicating what, std::string_view key,
                            const BucketState& bucket);
// Whether that is allowed for some key. It tries one key for each resource that policies allow, so
// it can miss a right of which a Deny leaves only a part.
Decision decide_some_replication(const Asker& asker, Replicating what, const BucketState& bucket);

}  // namespace covey
