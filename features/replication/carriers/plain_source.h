// PlainSource: the current object of a key here, as a plain link reads and describes it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "features/replication/carriers/plain_refusals.h"
#include "features/replication/core/carrier.h"
#include "remote/s3_client.h"

namespace covey {

// Larger objects go in parts.
inline constexpr uint64_t kWholeBytesMax = 8 << 20;

// Both ends of a plain link, for one batch. Everything outlives the calls that get it.
struct PlainEnds {
  CarrierDeps deps;
  S3Client& client;
  BucketRef bucket;
  std::string there;
  RefusedHeaders refused;   // as far as they are known
  bool with_locks = false;  // plain_locks.h
  // A HEAD got an answer; a part of an upload was taken.
  mutable bool answered = false, took_part = false;
  // The line has failed. Bodies that still wait for their turn would each wait for it in vain.
  mutable std::optional<Error> broken;

  // A request about a key there, or with an empty key about the bucket.
  S3Call call(std::string method, std::string key) const;
  // The HEAD whose answer is_same_object() compares with `object`.
  S3Call head(std::string key, const ObjectInfo& object) const;
  // Of one step here.
  TimePoint soon() const;
};

// What the rules want of a key on the other side.
struct DesiredState {
  enum class Kind : uint8_t { kNothing, kAbsent, kObject };
  Kind kind = Kind::kNothing;
  // Of kObject, as it is to be there: with the rule's storage class, and without what is refused.
  ObjectInfo object;
  bool imported = false;
};
Task<Result<DesiredState>> desired_state(const PlainEnds& ends, const Destination& to,
                                         Changed thing);
// For a version or a delete marker that is to go.
DesiredState desired_state_of(const PlainEnds& ends, std::string key, const rows::HeadRow& version);
void leave_out(const RefusedHeaders& refused, ObjectInfo& object);
// An error of this cluster as send_range() gives it.
std::unexpected<Error> source_failure(const Error& error);

// The headers of the PUT or CreateMultipartUpload that makes the object there, but for its locks.
S3Fields plain_headers(const PlainEnds& ends, const ObjectInfo& object);
// Whether the answer to a HEAD describes this object. Tags and the storage class do not count.
bool is_same_object(const ObjectInfo& object, const S3Reply& there);
// Likewise, and it was imported from that version or sent `with_locks` as that version. Two equal
// versions may have different locks.
bool is_same_version(const ObjectInfo& object, const S3Reply& there);
// Whether the answer describes another version, which this cluster did not send.
bool is_foreign_version(const ObjectInfo& object, const S3Reply& there);

// The sizes of the parts in which the object goes. None: it goes in one PUT. The object's own parts
// keep its ETag. `even`: only if are_even().
Task<Result<std::vector<uint64_t>>> plain_parts(const PlainEnds& ends, ObjectInfo object,
                                                bool even);
// All have one size, but the last may be smaller. R2 takes no others.
bool are_even(const std::vector<uint64_t>& sizes);

// Sends `call` with these bytes of the object as its body, under the throttle. Errors: kStale (the
// version is gone), kCorrupt (it cannot be read), kIo (not now), and those of S3Client.
Task<Result<S3Reply>> send_range(const PlainEnds& ends, S3Call call, ObjectInfo object,
                                 uint64_t first, uint64_t bytes);

}  // namespace covey
