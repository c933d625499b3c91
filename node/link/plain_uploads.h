// PlainUploads: large objects over a plain link, as multipart uploads that go on where they broke
// off, also after a restart or on another node.
//
// S3 does not say what an open upload is of. So each upload gets a label: a small part with a
// high number, which the finished object leaves out. The label's size says which bucket sends,
// and its MD5 says which version. An upload without this bucket's label is never touched.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "node/link/plain_source.h"

namespace covey {

class PlainUploads {
 public:
  // `sizes`: from plain_parts(). Aborts this bucket's other uploads of the key. Returns whether it
  // went on with an earlier upload, which has the tags of that time. Errors: as send_range().
  Task<Result<bool>> send(const PlainEnds& ends, ObjectInfo object, std::vector<uint64_t> sizes);
  // Aborts the upload of the key that this node remembers, if there is one.
  Task<void> abandon(const PlainEnds& ends, std::string key);
  // Once a day for each bucket, aborts its uploads that no object here needs any more.
  Task<void> sweep(const PlainEnds& ends, const Destination& to);

 private:
  struct Begun {
    std::string id, label;
  };
  struct Upload;
  Task<Status> find(const PlainEnds& ends, Upload& upload);
  Task<Status> begin(const PlainEnds& ends, Upload& upload);

  // For stores whose ETags are no MD5, or that do not list uploads. By bucket and key.
  std::map<std::pair<BucketId, std::string>, Begun> begun_;
  std::map<BucketId, TimePoint> swept_;
};

}  // namespace covey
