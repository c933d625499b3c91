// What the answers of an old store mean for an import.
#pragma once

#include "base/core/result.h"

namespace covey {

// An error of S3Client as one of OldStore (store/objects/imported/old_store.h).
std::unexpected<Error> old_failure(const Error& error);

// Whether the store says that it does not have the operation.
bool is_unknown_there(const Error& error);

}  // namespace covey
