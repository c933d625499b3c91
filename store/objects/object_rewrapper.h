// ObjectRewrapper: puts one object under the newest version of its encryption key. Its row goes on
// naming the same body, whose keys are sealed anew. rewrapper.h goes through all objects.
#pragma once

#include <optional>
#include <string>

#include "base/async/runtime.h"
#include "store/objects/model/bucket_state.h"

namespace covey {

class BucketRows;
class Heads;
class ObjectData;
class ObjectEncryption;
struct HeadAt;
struct SealedBy;

class ObjectRewrapper {
 public:
  // Everything outlives it.
  ObjectRewrapper(Runtime runtime, BucketRows& rows, Heads& heads, ObjectData& data,
                  ObjectEncryption& encryption)
      : runtime_(runtime), rows_(rows), heads_(heads), data_(data), encryption_(encryption) {}

  // The bytes stay as they are, and so does all that clients see. `version`: as ListedVersion has
  // it. False: there was nothing to do. Errors, beside those of ObjectStore::get and of
  // EncryptionKeys::reseal: kPreconditionFailed (the object was replaced meanwhile).
  Task<Result<bool>> rewrap(OpenBucket bucket, std::string key, std::string version,
                            TimePoint deadline);

 private:
  struct Rewrapped;
  Task<Result<std::optional<Rewrapped>>> rewrapped(HeadAt& head, SealedBy by, TimePoint deadline);

  Runtime runtime_;
  BucketRows& rows_;
  Heads& heads_;
  ObjectData& data_;
  ObjectEncryption& encryption_;
};

}  // namespace covey
