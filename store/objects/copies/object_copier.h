// ObjectCopier: CopyObject and UploadPartCopy.
#pragma once

#include "base/async/runtime.h"
#include "store/objects/model/requests.h"

namespace covey {

class Admission;
class BlockReferences;
class BodyWriter;
class BucketRows;
class CopySources;
class Heads;
class ObjectData;
class ObjectEncryption;
class UploadRows;
struct HeadAt;

class ObjectCopier {
 public:
  // Everything outlives it.
  ObjectCopier(Runtime runtime, BucketRows& rows, Heads& heads, ObjectData& data,
               ObjectEncryption& encryption, Admission& admission, BodyWriter& bodies,
               CopySources& sources, BlockReferences& references, UploadRows& uploads)
      : runtime_(runtime),
        rows_(rows),
        heads_(heads),
        data_(data),
        encryption_(encryption),
        admission_(admission),
        bodies_(bodies),
        sources_(sources),
        references_(references),
        uploads_(uploads) {}

  // As ObjectStore::copy.
  Task<Result<ObjectInfo>> copy(CopyRequest request, TimePoint deadline);
  // As Uploads::copy_part.
  Task<Result<PartInfo>> copy_part(CopyPartRequest request, TimePoint deadline);

 private:
  // The copy's head, with its data stored or referenced. Errors: kConflict (the source has
  // changed).
  struct Draft;
  Task<Result<Draft>> draft_of(OpenBucket& at, const CopyRequest& request, Encryption encryption,
                               HeadAt source, TimePoint deadline);

  Runtime runtime_;
  BucketRows& rows_;
  Heads& heads_;
  ObjectData& data_;
  ObjectEncryption& encryption_;
  Admission& admission_;
  BodyWriter& bodies_;
  CopySources& sources_;
  BlockReferences& references_;
  UploadRows& uploads_;
};

}  // namespace covey
