// Blocks: the bytes of all but the smallest objects, replicated over the replicas of a home
// partition. Each node keeps its copies as checksummed records in append-only segment files that
// name their owner.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/clock.h"
#include "base/async/task.h"
#include "base/core/blob.h"
#include "base/core/ids.h"
#include "base/core/result.h"

namespace covey {

struct BlockId {
  VersionId version;   // the object version (or the part's own version) it was written for
  uint32_t index = 0;  // position within that version
  auto operator<=>(const BlockId&) const = default;
};

// A block and its home partition. The partition comes first, so that a node's blocks of one
// partition are neighbours.
struct BlockKey {
  PartitionId home = 0;
  BlockId id;
  auto operator<=>(const BlockKey&) const = default;
};

// Stored in the block's record, so that metadata can be rebuilt from segments alone.
struct BlockOwner {
  BucketId bucket;
  std::string key;
  uint32_t part = 0;  // 0: a plain object
};

// Who finds out whether the bytes of a read are the ones that were stored.
enum class CheckedBy {
  kChecksums,
  // The caller decrypts them, which proves more. If that fails, the caller reads them again by
  // kChecksums: so a bad copy is found and replaced.
  kCaller,
};

// Where a block stands in its body, which decides how it travels.
struct PlaceInBody {
  uint64_t bytes_after = 0;
  std::function<void()> on_sent = {};  // the block has left; it may come several times, or never
  // For a block whose row leaves with it: the replica that should be among the first to get it, and
  // who hears of each durable copy.
  std::optional<NodeId> first_to = {};
  std::function<void(const NodeId&)> on_copy = {};
  bool sealed = false;  // under a key that only members can know, so the block needs no TLS
};

// Bytes [offset, offset + size) of a whole block. A short piece does not keep the block in memory.
inline Blob part_of_block(const Blob& block, uint32_t offset, uint32_t size) {
  const Blob piece = block.slice(offset, size);
  return 2 * piece.size() < block.size() ? Blob::copy(piece.view()) : piece;
}

struct CacheUsage {
  uint64_t size_bytes = 0, used_bytes = 0;
  uint64_t hit_bytes = 0, fetched_bytes = 0;  // since the start
  std::string error;                          // why it keeps no blocks; empty: it does
};

// A refusal may expire only if no row that names its version can be proposed again.
enum class RefusalTerm : uint8_t { kPermanent, kExpiring };

class Blocks {
 public:
  virtual ~Blocks() = default;

  // Durable on a write quorum of `home`'s replicas when it completes (all of them when there are
  // fewer than 3); the remaining copy is finished in the background from a durable queue. Ids are
  // used once. On a slow line, progress puts the deadline off. Errors: kUnavailable, kNoSpace,
  // kOverloaded. REQUIRES: payload.size() <= kBlockBytesMax.
  virtual Task<Status> put(PartitionId home, BlockId id, BlockOwner owner, Blob payload,
                           TimePoint deadline, PlaceInBody place = {}) = 0;
  // Whether a put waits for a slow line. A body should then bring a block when the last has left.
  virtual bool is_paced(PartitionId) const { return false; }

  // The same for available buckets: if no quorum answers, one durable copy is enough. This node
  // keeps that copy even if it is not a replica, and owes it to the replicas until all have it.
  // A gateway keeps none.
  virtual Task<Status> put_any_copy(PartitionId home, BlockId id, BlockOwner owner, Blob payload,
                                    TimePoint deadline, PlaceInBody place = {}) {
    return put(home, id, std::move(owner), std::move(payload), deadline, std::move(place));
  }

  // Bytes [offset, offset + size) of the block, verified. Reads the local copy first, then the
  // nearest one, and asks another replica if an answer is late. A bad local copy is quarantined and
  // fetched again from another node. `sealed`: as in PlaceInBody. Errors: kNotFound (every replica
  // says that it has no good copy), kUnavailable.
  virtual Task<Result<Blob>> get(PartitionId home, BlockId id, uint32_t offset, uint32_t size,
                                 TimePoint deadline, CheckedBy by = CheckedBy::kChecksums,
                                 bool sealed = false) = 0;

  // Whether one of these blocks has no good copy on any replica. Copies are not read, so damage
  // that no read has met yet is not noticed.
  virtual Task<bool> lost(PartitionId home, std::vector<BlockId> ids, TimePoint deadline) = 0;

  // The best size for one get(). Where this node should have the block: a piece that stays in the
  // processor's cache from the check to the socket. Elsewhere: a whole block.
  virtual uint32_t read_step(PartitionId home, BlockId id) const = 0;
  virtual bool has_hard_disks() const { return false; }
  // A body up to this size is stored sooner as an attachment than as a block.
  virtual size_t carried_bytes_max() const { return 0; }
  // Asks this node's hard disks for those of the blocks that they hold, so that get() finds them in
  // the page cache. It does not wait for the data.
  virtual Task<void> prefetch(std::vector<BlockKey> /*blocks*/) { co_return; }

  // Marks all local blocks of `version` as deleted, and refuses later ones. Compaction then frees
  // their space. Durable when it completes. REQUIRES: no row names the version any more, as the
  // caller has proved on a quorum.
  virtual Task<Status> drop_local(PartitionId home, VersionId version,
                                  RefusalTerm term = RefusalTerm::kPermanent) = 0;
  // Asks all replicas to drop the blocks of a body that could not be stored. Does not wait: what a
  // replica misses is collected as an orphan. REQUIRES: no row that names `version` was ever
  // proposed, and none will be.
  virtual void abandon(PartitionId home, VersionId version) = 0;
  // A client is active, so background work yields on all nodes. put() and get() imply it.
  virtual void note_client() {}

  struct Usage {
    uint64_t used_bytes = 0;         // live records
    uint64_t slow_bytes = 0;         // of those, in slow folders
    uint64_t reclaimable_bytes = 0;  // deleted, not yet compacted
    uint64_t free_bytes = 0;
    uint64_t total_bytes = 0;
    uint64_t copies_owed = 0;             // blocks that some replica still has to get
    uint64_t quarantined = 0;             // since start
    uint64_t to_repair = 0;               // blocks whose copy here is bad or missing, to be fetched
    uint64_t repaired = 0;                // since start
    uint64_t written_bytes_per_hour = 0;  // by this node's clients (write_pace.h)
    std::optional<CacheUsage> cache;
  };
  virtual Usage usage() const = 0;
};

}  // namespace covey
