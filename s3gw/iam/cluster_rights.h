// Keeps IAM from handing out the cluster. `Action: "*"` holds no covey: action, but it holds all of
// IAM. Without this check such a user could write a policy that names covey:, or make a key for a
// user who has one.
#pragma once

#include <string_view>

#include "s3gw/iam/api.h"

namespace covey {

// `action`: a change, as "PutUserPolicy". Errors: kAccessDenied (the request changes a policy,
// user, group or role that has or gets covey: actions, and the sender lacks covey:ManageUsers).
Status check_cluster_rights(const IamCall& call, std::string_view action);

}  // namespace covey
