// Heads: finds the head of an object, or of one of its versions, and writes it. A head names the
// object's body, so that body is durable before any replica takes the head.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/async/runtime.h"
#include "proto/rows.pb.h"
#include "store/objects/model/bucket_state.h"
#include "store/objects/versions/version_name.h"
#include "store/register/registers.h"

namespace covey {

class BucketRows;
class MergedRows;
class ObjectEncryption;
struct PendingBlock;

// A head as it was found.
struct HeadAt {
  OpenBucket at;
  std::string key;
  PartitionId partition = 0;
  rows::HeadRow row;
  std::optional<std::string> inline_body;  // what came with the row, as it is kept
  std::optional<std::string> asked_version;
  uint32_t epoch = 0;      // of the layout under which it was found
  std::string client_key;  // of the request
  bool guessed = false;    // only one replica was asked
};

class Heads {
 public:
  // Everything outlives it. `available`: nullptr where there are no available buckets.
  Heads(Runtime runtime, BucketRows& rows, MergedRows* available, ObjectEncryption& encryption)
      : runtime_(runtime), rows_(rows), available_(available), encryption_(encryption) {}

  // Errors: kNoSuchKey, kNoSuchVersion, kDeleteMarker.
  Task<Result<HeadAt>> find(OpenBucket bucket, std::string key, std::optional<std::string> version,
                            bool with_inline, TimePoint deadline);
  // The key's head by SiteShortcuts::guess. nullopt: use find().
  Task<std::optional<HeadAt>> guess(OpenBucket bucket, std::string key);
  // The version that a client names. Errors: kNoSuchVersion.
  Task<Result<VersionName>> known_version(OpenBucket& at, std::string key, std::string text,
                                          TimePoint deadline);
  // REQUIRES: the bucket has versions.
  Task<Status> find_past_version(HeadAt& head, VersionName version, bool with_inline,
                                 TimePoint deadline);
  // The version with the id `made`, if it is among the newest.
  Task<Result<std::optional<rows::HeadRow>>> find_written(OpenBucket& at, std::string key,
                                                          std::string made, TimePoint deadline);

  // Writes the head of a new object. When it completes `row` knows which version it is. A row
  // with an `id` comes from another cluster, and keeps its order and its locks.
  Task<Status> write(OpenBucket& at, std::string key, rows::HeadRow& row,
                     rows::ConditionsMessage conditions, std::vector<Attachment> attachments,
                     TimePoint deadline, PendingBlock* block = nullptr);
  // Gives the far version `far` the body that `body` names, whose manifest is durable. Errors:
  // kNoSuchVersion (it has a body by now, or is gone).
  Task<Status> write_fetched(OpenBucket& at, std::string key, rows::HeadRow far, rows::HeadRow body,
                             std::vector<Attachment> attachments, TimePoint deadline);
  // Changes an object as its bucket's versioning has it. In a bucket with versions the answer may
  // be lost with the node that wrote it: then the version with the id `made` is looked for, since a
  // client would write a second one. Replies with the row, or the part of it that names the
  // version.
  Task<Result<rows::HeadRow>> change(OpenBucket& at, std::string key, rows::HeadMutation want,
                                     std::string made, std::vector<Attachment> attachments,
                                     TimePoint deadline, PendingBlock* block = nullptr);

 private:
  // The body of the mutation, with what depends on the bucket's state and the cluster's level.
  std::string encode(const OpenBucket& at, rows::HeadMutation want) const;
  Task<Status> find_merged_version(HeadAt& head, std::string version, TimePoint deadline);

  Runtime runtime_;
  BucketRows& rows_;
  MergedRows* available_;
  ObjectEncryption& encryption_;
};

}  // namespace covey
