// The policy of one access key, as an operator gives it. Pure.
#pragma once

#include <string>
#include <vector>

#include "base/core/result.h"

namespace covey {

// The document for `policy`, which is a document itself or the name of a ready-made one. `buckets`
// limit a ready-made one. Errors: kInvalid.
Result<std::string> key_policy(const std::string& policy, const std::vector<std::string>& buckets);

}  // namespace covey
