// PlainUploads: large objects over a plain link, as multipart uploads that go on where they broke
// off, also after a restart or on another node.
//
// S3 does not say what an open upload is of. So each upload gets a label: a second upload of the
// key with one small part, which is aborted in the end. The part's size says which bucket sends,
// its number which upload it labels, and its MD5 which version. The label cannot be a part of the
// upload itself, because Ceph completes an upload only with all its parts. An upload without this
// bucket's label is never touched.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "features/replication/carriers/plain_source.h"

namespace covey {

class PlainUploads {
 public:
  // `sizes`: from plain_parts(). `create`: a call with the object's headers. Aborts this bucket's
  // other uploads of the key. Returns whether it went on with an earlier upload, which has the tags
  // of that time. Errors: as send_range().
  Task<Result<bool>> send(const PlainEnds& ends, ObjectInfo object, std::vector<uint64_t> sizes,
                          S3Call create);
  // Aborts the upload of the key that this node remembers, if there is one.
  Task<void> abandon(const PlainEnds& ends, std::string key);
  // Once a day for each bucket, aborts its uploads that no object here needs any more.
  Task<void> sweep(const PlainEnds& ends, const Destination& to);

 private:
  struct Begun {
    std::string id, label_id;  // of the two uploads
    std::string contents;      // names the version and its parts
    bool labelled = false;
  };
  struct Upload;
  Task<Status> find(const PlainEnds& ends, Upload& upload);
  Task<Status> label(const PlainEnds& ends, Upload& upload);
  void remember(const PlainEnds& ends, const Upload& upload);

  // For stores whose ETags are no MD5, or that do not list uploads. By bucket and key.
  std::map<std::pair<BucketId, std::string>, Begun> begun_;
  std::map<BucketId, TimePoint> swept_;
};

}  // namespace covey
