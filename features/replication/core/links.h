// Links: what the gateway and the admin API ask of the links of all buckets. Any node answers for
// the whole cluster. docs/guide/replication.md says what users may rely on.
//
// Errors, beside those named: kUnavailable.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "features/replication/core/carrier.h"

namespace covey {

enum class ReplicationStatus : uint8_t { kNone, kPending, kCompleted, kFailed, kReplica };

// What the sender of a request of another cluster needs for a key.
enum class LinkRight : uint8_t {
  kWrite,   // s3:ReplicateObject. For the empty key: on some object of the bucket
  kDelete,  // s3:ReplicateDelete: delete markers and removals
  kList,    // s3:ListBucketVersions
};
// Owns what it needs.
using LinkRights = std::function<bool(LinkRight right, std::string_view key)>;

class Links {
 public:
  virtual ~Links() = default;

  virtual LinkTable& table() = 0;

  // Asks the other side, over a connection of its own; the link need not be stored.
  virtual Task<Result<Greeting>> greet(LinkRef link, std::string bucket_there,
                                       TimePoint deadline) = 0;
  // Checks new rules for the bucket, and returns the value for its kReplicationSetting. The caller
  // stores that and then calls Events::follow. A new destination is greeted. `walk`: the name of a
  // link that is to look at all versions again; empty: none. Errors, each with a message that says
  // what to do: kNotImplemented (the cluster's level; an available bucket), kInvalid (no such link,
  // the owner may not use it, two buckets over one link, a side has no versions or no object lock,
  // a ring, the other side does not answer or refuses), kTooLarge.
  virtual Task<Result<std::string>> prepare(BucketRef bucket, rows::LinkRules rules,
                                            std::string walk, TimePoint deadline) = 0;

  // Answers a request of another cluster (LinkLine::post). It reads `body` to its end, and changes
  // nothing before BodySource::finish() has succeeded. Errors: kDenied, kInvalid, kNotImplemented,
  // and those of ObjectStore.
  virtual Task<Result<std::string>> serve(OpenBucket bucket, BodySource& body, LinkRights may,
                                          TimePoint deadline) = 0;

  // For x-amz-replication-status. It asks the key's holder, and takes at most half a second.
  // REQUIRES: the bucket `replicates`, or `object.replica`: else the status is kNone.
  virtual Task<ReplicationStatus> status_of(BucketRef bucket, ObjectInfo object) = 0;

  // ---- for operators

  // Of the partitions that this node holds: one for each link and bucket.
  virtual std::vector<rows::LinkReport> own_reports() = 0;
  struct Reports {
    std::vector<rows::LinkReport> all;  // summed over the nodes, by link and bucket
    std::vector<NodeId> silent;         // live members that did not answer
  };
  virtual Task<Reports> reports(TimePoint deadline) = 0;
  // The line and the objects that failed are tried again at once.
  virtual Task<Status> retry(std::string link, TimePoint deadline) = 0;
  // The objects that failed are tried no more, until they change.
  virtual Task<Status> forget(std::string link, TimePoint deadline) = 0;
  // As Carrier::check. Errors: kNotFound (no such link, or the bucket has no rule for it).
  virtual Task<Result<CheckPage>> check(BucketRef bucket, std::string link, std::string from,
                                        TimePoint deadline) = 0;
};

}  // namespace covey
