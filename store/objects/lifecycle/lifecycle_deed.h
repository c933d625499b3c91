// What lifecycle rules did (expirer.h), for the logs.
#pragma once

#include <cstdint>
#include <string>

#include "store/objects/model/bucket_state.h"

namespace covey {

struct LifecycleDeed {
  enum class Kind : uint8_t {
    kRemoved,  // for good
    kMarked,   // a delete marker was put
    kMoved,    // to `storage_class`
    kAborted,  // an unfinished upload
  };
  Kind kind = Kind::kRemoved;
  BucketRef bucket;
  std::string key, version_id, storage_class;
};

}  // namespace covey
