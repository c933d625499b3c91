// The lifecycle rules of a bucket in words, for `covey bucket show`.
#pragma once

#include <string>

#include "store/objects/model/bucket_state.h"

namespace covey {

// "logs, for names that begin with 2026/: objects are deleted after 30 days".
std::string in_words(const LifecycleRule& rule);
// What the bucket keeps of what is overwritten, and for how long; empty: nothing.
std::string versions_in_words(const BucketState& bucket);
// "into bucket logs, names begin with photos/"; empty: it has no log.
std::string log_in_words(const BucketState& bucket);

}  // namespace covey
