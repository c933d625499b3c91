// ObjectData: the data behind a head: its body and its parts, and what it means when no replica has
// some of them.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/async/memory_budget.h"
#include "base/async/runtime.h"
#include "store/objects/model/requests.h"

namespace covey {

class Blocks;
class BucketDirectory;
class BucketRows;
class Heads;
class ObjectEncryption;
struct HeadAt;
namespace rows {
class ManifestChunk;
class ManifestPart;
}  // namespace rows

// For people to hear of it.
struct ObjectName {
  std::string bucket, key;
  std::string version;  // ObjectInfo::version_id
  auto operator<=>(const ObjectName&) const = default;
};

class ObjectData {
 public:
  // Everything outlives it. `scope` ends what is read ahead.
  ObjectData(Runtime runtime, Scope& scope, MemoryBudget& memory, Blocks& blocks,
             BucketDirectory& directory, BucketRows& rows, Heads& heads,
             ObjectEncryption& encryption)
      : runtime_(runtime),
        scope_(scope),
        memory_(memory),
        blocks_(blocks),
        directory_(directory),
        rows_(rows),
        heads_(heads),
        encryption_(encryption) {}

  // Errors, where some data are missing: kCorrupt (no replica has them), kUnavailable (the object
  // was replaced meanwhile).
  //
  // The body's bytes [first, first + length).
  Task<Result<std::unique_ptr<BodyReader>>> open(HeadAt head, uint64_t first, uint64_t length);
  // The same without moving the row twice, which is costly. `head` is unusable afterwards.
  Task<Result<std::unique_ptr<BodyReader>>> take_body(HeadAt& head, uint64_t first,
                                                      uint64_t length);
  // When it completes head.inline_body is there. REQUIRES: head.row.inline_body().
  Task<Status> load_inline_body(HeadAt& head, TimePoint deadline);
  Task<Result<std::vector<rows::ManifestPart>>> parts(HeadAt& head, TimePoint deadline);
  // The chunk of the manifest that has this part, if any has. Corrects `info.parts` if necessary.
  Task<Result<rows::ManifestChunk>> chunk_with(HeadAt& head, uint32_t part, ObjectInfo& info,
                                               TimePoint deadline);

  // kCorrupt when a block that `parts` name is known to be lost. A replica that has not answered
  // by `ask_until` may have the block.
  Task<Status> check_blocks(HeadAt& head, const std::vector<rows::ManifestPart>& parts,
                            TimePoint ask_until, TimePoint deadline);
  // Whether every replica of some of the object's data lacks a good copy: kCorrupt. What nobody has
  // read since it was damaged is not seen. Errors, beside that: as ObjectStore::get.
  Task<Status> check(ObjectName object, TimePoint deadline);
  // Told of each object of which data turned out to be lost, every time.
  std::function<void(ObjectName object)> on_lost;
  // The bytes and parts of a body that is still in an old store. Set before the first call.
  std::function<Task<Result<std::unique_ptr<BodyReader>>>(HeadAt, uint64_t, uint64_t)> open_far;
  std::function<Task<Result<rows::ManifestChunk>>(HeadAt&)> far_manifest;

 private:
  // Enough of a HeadAt to find it again.
  struct Source {
    OpenBucket bucket;
    std::string key;
    std::optional<std::string> asked_version;
    std::string version;
    uint32_t epoch = 0;
  };
  class SourceReader;
  static Source source_of(const HeadAt& head);
  // What the caller is told of `error`, met while data of `source` were read: kNotFound is a loss
  // (kCorrupt) where the source still stands, else it was replaced meanwhile (kUnavailable).
  Task<Error> why_missing(Source source, Error error, TimePoint deadline);

  Runtime runtime_;
  Scope& scope_;
  MemoryBudget& memory_;
  Blocks& blocks_;
  BucketDirectory& directory_;
  BucketRows& rows_;
  Heads& heads_;
  ObjectEncryption& encryption_;
};

}  // namespace covey
