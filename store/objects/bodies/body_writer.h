// BodyWriter: stores a body, in blocks on the replicas of its key's partition. A small one is only
// returned, for its row to bring it along.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/async/memory_budget.h"
#include "base/async/runtime.h"
#include "gossip/ring/topology.h"
#include "proto/rows.pb.h"
#include "store/objects/model/body.h"
#include "store/objects/model/bucket_state.h"
#include "store/register/registers.h"

namespace covey {

class Blocks;
class ObjectEncryption;
struct PendingBlock;
struct SealedBy;

// The row of a body up to this size may leave with its block. A longer body takes several round
// trips on a home line anyway.
inline constexpr size_t kPendingBlockBytesMax = 64 * kKiB;

// A body that has been stored but that no row names yet.
struct StoredBody {
  uint64_t size = 0;
  std::string inline_body;                    // used when extents is empty
  std::optional<rows::CipherMessage> cipher;  // of the inline body
  uint32_t compressed_bytes = 0;              // likewise; 0: it is not compressed
  bool may_have_tail = false;                 // the cluster's level allows HeadRow.inline_tail
  std::vector<rows::Extent> extents;
  BodyDigests digests;
  std::shared_ptr<PendingBlock> pending;  // nullptr: all blocks are on a quorum
};

// Makes the head name the body, which was stored under `version`. Returns what has to be written
// with the head.
std::vector<Attachment> name_body(StoredBody stored, const VersionId& version, rows::HeadRow& head);

class BodyWriter {
 public:
  // Everything outlives it.
  BodyWriter(Runtime runtime, Scope& scope, MemoryBudget& memory, Blocks& blocks,
             ObjectEncryption& encryption, const Topology& topology)
      : runtime_(runtime),
        scope_(scope),
        memory_(memory),
        blocks_(blocks),
        encryption_(encryption),
        topology_(topology) {}

  // `part`: its number in an upload; 0: it is a whole object. `by` seals the body's key; nullopt:
  // it is not encrypted. The bucket says whether it is compressed. With a `holder`
  // (SiteShortcuts::holder), a small body may be left pending. With `may_carry`, one of up to 64
  // KiB may be inline. `version` is never used again after an error, since its blocks are dropped.
  Task<Result<StoredBody>> store(const OpenBucket& at, std::string key, VersionId version,
                                 uint32_t part, std::optional<SealedBy> by, BodySource& body,
                                 TimePoint deadline, std::optional<NodeId> holder = std::nullopt,
                                 bool may_carry = false);

 private:
  bool carries(PartitionId home, size_t bytes);

  Runtime runtime_;
  Scope& scope_;
  MemoryBudget& memory_;
  Blocks& blocks_;
  ObjectEncryption& encryption_;
  const Topology& topology_;
  TimePoint carried_until_;  // when the bodies that were carried have used up their time
};

}  // namespace covey
