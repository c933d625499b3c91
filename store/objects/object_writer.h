// ObjectWriter: PUT.
#pragma once

#include "base/async/runtime.h"
#include "store/objects/model/requests.h"

namespace covey {

class Admission;
class BodyWriter;
class BucketRows;
class Heads;
class ObjectEncryption;

class ObjectWriter {
 public:
  // Everything outlives it.
  ObjectWriter(Runtime runtime, BucketRows& rows, Heads& heads, ObjectEncryption& encryption,
               Admission& admission, BodyWriter& bodies)
      : runtime_(runtime),
        rows_(rows),
        heads_(heads),
        encryption_(encryption),
        admission_(admission),
        bodies_(bodies) {}

  // As ObjectStore::put.
  Task<Result<ObjectInfo>> put(PutRequest request, BodySource& body, TimePoint deadline);

 private:
  Runtime runtime_;
  BucketRows& rows_;
  Heads& heads_;
  ObjectEncryption& encryption_;
  Admission& admission_;
  BodyWriter& bodies_;
};

}  // namespace covey
