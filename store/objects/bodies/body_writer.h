// BodyWriter: stores a body, in blocks on the replicas of its key's partition. A small one is only
// returned, for its row to bring it along.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/async/memory_budget.h"
#include "base/async/runtime.h"
#include "proto/rows.pb.h"
#include "store/objects/model/body.h"
#include "store/objects/model/bucket_state.h"
#include "store/register/registers.h"

namespace covey {

class Blocks;
class ObjectEncryption;
struct SealedBy;

// A body that has been stored but that no row names yet.
struct StoredBody {
  uint64_t size = 0;
  std::string inline_body;                    // used when extents is empty
  std::optional<rows::CipherMessage> cipher;  // of the inline body
  std::vector<rows::Extent> extents;
  BodyDigests digests;
};

// Makes the head name the body, which was stored under `version`. Returns what has to be written
// with the head.
std::vector<Attachment> name_body(StoredBody stored, const VersionId& version, rows::HeadRow& head);

class BodyWriter {
 public:
  // Everything outlives it.
  BodyWriter(Runtime runtime, MemoryBudget& memory, Blocks& blocks, ObjectEncryption& encryption)
      : runtime_(runtime), memory_(memory), blocks_(blocks), encryption_(encryption) {}

  // `part`: its number in an upload; 0: it is a whole object. `by` seals the body's key; nullopt:
  // it is stored as it is.
  Task<Result<StoredBody>> store(const OpenBucket& at, std::string key, VersionId version,
                                 uint32_t part, std::optional<SealedBy> by, BodySource& body,
                                 TimePoint deadline);

 private:
  Runtime runtime_;
  MemoryBudget& memory_;
  Blocks& blocks_;
  ObjectEncryption& encryption_;
};

}  // namespace covey
