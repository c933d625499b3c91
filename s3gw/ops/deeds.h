// What a request does to objects that its address does not name: the keys of DeleteObjects, the
// source of a copy, the entries of an archive. The watcher hears of each as of a request without a
// method, under the id of the one that did it, and the log of the object's bucket gets AWS's line
// for it.
#pragma once

#include <string>
#include <string_view>

#include "s3gw/ops/call.h"

namespace covey {

struct ObjectDeed {
  OpenBucket bucket;
  std::string key, version_id;
  std::string reason;            // the deleted version, the delete marker, or the archive
  std::string copy;              // "BUCKET/KEY" that was made of it; empty: it was no source
  bool extracted = false;        // from an archive. Otherwise it was a source, or was to be deleted
  uint64_t bytes = 0;            // that were copied or extracted
  const Error* error = nullptr;  // null: it was done
};
void tell_deed(Call& call, ObjectDeed deed);

// A line for what nobody sent a request for: `operation` is AWS's word for it, `who` a user's id.
// Empty where the bucket has no log.
BucketLogLine bare_log_line(const BucketState& bucket, std::string_view who,
                            std::string_view request_id, std::string_view operation,
                            std::string_view key, std::string_view version_id, uint64_t bytes);

}  // namespace covey
