// Registers: linearizable rows, one per key, replicated over the key's partition by CASPaxos-style
// ballots with the promise lifted to the partition. The protocol is docs/internals/protocol.md;
// docs/internals/architecture.md shows where it is used.
//
// A gateway calls mutate/read/range on any node; requests for a key are routed to the first live
// replica of its partition. If necessary that replica takes the partition over with a higher
// ballot. Safety does not depend on which node believes that it is the first.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/disk_waits.h"
#include "base/async/runtime.h"
#include "base/core/blob.h"
#include "base/core/ids.h"
#include "base/core/result.h"
#include "gossip/ring/topology.h"
#include "proto/peers.h"
#include "store/meta/keyspace.h"
#include "store/meta/kv.h"
#include "store/quorum/replicas.h"
#include "store/register/guard.h"
#include "store/register/rank.h"
#include "store/register/read_mode.h"

namespace covey {

// Slow disks put the deadline of a call off by so much at most: the usual one is 4 s away.
inline constexpr Duration kDeadlineExtensionMax = kDiskPatience - std::chrono::seconds(4);

struct RegisterKey {
  TableId table{};
  PartitionId partition = 0;
  std::string key;  // ordered bytewise within (table, partition)
};

// The bucket generation a request was made under. A replica that knows a higher one refuses it with
// kStale; the gateway then reads the bucket again. A zero bucket means: no fence.
struct Fence {
  BucketId bucket;
  uint64_t generation = 0;
};

// An immutable row that belongs to a version and is stored in the same batch as the register row
// that first names it. Its store key is (kAttachments, partition, owner, suffix); suffixes of one
// owner sort bytewise.
struct Attachment {
  VersionId owner;
  std::string suffix;
  Blob value;  // shared by the attempts and messages of a write
};

struct Mutation {
  OperationId operation;  // fresh random per client request; the row remembers the last few
  std::string body;       // the table's own encoding: what to do
  std::vector<Attachment> attachments;
  Fence fence;
  // For the holder's own writes: kStale unless it still holds this ballot. Zero: any will do.
  Ballot under;
  // For a proposal: the holder executes it under no higher ballot (router.h).
  std::optional<Ballot> up_to;
  // No replica takes the row before this block is on a quorum. REQUIRES: SiteShortcuts::holder.
  std::optional<BlockUnderWay> block;
  // For a proposal from another site. `on_stored` gets the row's rank, the table's reply and the
  // named lease holders when the row is durable on the holder's replica, unless it is chosen by
  // then.
  std::optional<NearAnswer> near;
  std::function<void(const Rank&, const std::string&, NodeMask)> on_stored;
};

// Companions are rows that are written only together with the row of one key, their head: rows of
// other tables in the same partition (a version that moved aside for a newer one). A write of the
// head and of some companions is chosen as a whole or not at all, under one rank. Only the head is
// written by mutate(); read() and range() serve companions as any row.
inline constexpr size_t kCompanionsMax = 128;  // in one write

// The first `limit` rows that exist in [begin, end).
struct CompanionRange {
  TableId table{};
  std::string begin;
  std::string end;
  size_t limit = 1;
};
struct CompanionRow {
  std::string key;
  std::string row;
};

// Looks up a replica's own row of another register in the same partition; nullopt: it has none.
using RowLookup = std::function<std::optional<std::string>(TableId table, std::string_view key)>;

// What a bucket or a part of it holds, or the difference between two such values.
struct Usage {
  int64_t objects = 0;
  int64_t bytes = 0;        // of the objects, as readers get them
  int64_t uploads = 0;      // multipart uploads that are neither completed nor aborted
  int64_t saved_bytes = 0;  // of `bytes`, by compression
  int64_t compressed_bytes() const { return bytes - saved_bytes; }
  bool operator==(const Usage&) const = default;
  Usage& operator+=(const Usage& more) {
    objects += more.objects, bytes += more.bytes, uploads += more.uploads;
    saved_bytes += more.saved_bytes;
    return *this;
  }
  Usage& operator-=(const Usage& less) {
    objects -= less.objects, bytes -= less.bytes, uploads -= less.uploads;
    saved_bytes -= less.saved_bytes;
    return *this;
  }
};

struct ReplacedRow {
  std::string_view row;
  bool committed = false;  // as far as this replica knows
};

// Defines what the rows of a table mean. Pure: every replica runs the same code.
class RegisterTable {
 public:
  virtual ~RegisterTable() = default;
  virtual TableId id() const = 0;

  // Whether the outcome does not depend on the current row. Then the write need not learn that row,
  // and takes one round trip.
  virtual bool blind(const Mutation& mutation) const = 0;
  // Whether a mutation that was lost on its way is executed again, once its row is proved not to be
  // chosen. The first try's companions may stay in doubt, so they must change nothing by
  // themselves.
  virtual bool can_repeat(const Mutation& mutation) const { return blind(mutation); }
  // Whether the reply to such a mutation says something. Only its holder knows what.
  virtual bool has_reply(const Mutation& mutation) const { return false; }

  struct Write {
    // Of a tombstone: its remains, which only the next write of the key sees, and only until the
    // tombstone is collected. Nearly always empty.
    std::string row;
    bool tombstone = false;
    bool hidden = false;  // range() skips the row, as if the key were missing
    std::string reply;    // handed to the caller of mutate()
    struct Companion {
      TableId table{};
      std::string key;
      std::string row;  // ignored for a tombstone
      bool tombstone = false;
    };
    std::vector<Companion> companions;  // chosen with the row; each key once
  };
  // `current` is nullopt when the key is missing or a tombstone. An Error is a linearizable refusal
  // (a precondition that failed, a missing upload): Registers returns it only after a quorum agreed
  // on `current` after the request arrived.
  virtual Result<Write> apply(const std::optional<std::string>& current,
                              const Mutation& mutation) const = 0;

  // For keys with companions; a write to such a key is never blind. looks_at() returns the ranges
  // of companions that a mutation depends on. apply_with() is apply() with the current rows of each
  // range. These rows are chosen, and were read under the ballot that the write will have.
  // `remains`: those of the key's tombstone.
  virtual std::vector<CompanionRange> looks_at(std::string_view key,
                                               const std::optional<std::string>& current,
                                               const Mutation& mutation) const {
    return {};
  }
  virtual Result<Write> apply_with(std::string_view key, const std::optional<std::string>& current,
                                   std::string_view remains,
                                   const std::vector<std::vector<CompanionRow>>& companions,
                                   const Mutation& mutation) const {
    return apply(current, mutation);
  }
  // The change row of a write in a bucket with subscribers: one more companion, of kChanges. Its
  // key begins with the bucket's id, as `key` does.
  // nullopt: subscribers hear nothing of this write.
  virtual std::optional<Write::Companion> change_of(std::string_view key, const Mutation& mutation,
                                                    const Write& write, const Rank& rank,
                                                    WallTime now) const {
    return std::nullopt;
  }
  // Likewise where rows of the key were in doubt, and are written again without a change row. Links
  // may never have heard of them.
  virtual std::optional<Write::Companion> change_of_settled(std::string_view key, const Rank& rank,
                                                            WallTime now) const {
    return std::nullopt;
  }
  // Whether the change row of that key is about this companion.
  virtual bool is_described_by(std::string_view key, std::string_view change_key) const {
    return false;
  }
  // The head of the companion with this key; nullopt: the rows of this table are not companions.
  virtual std::optional<std::pair<TableId, std::string>> head_of(std::string_view key) const {
    return std::nullopt;
  }

  // The attachment to return with the row when a reader asks for it (an inline body); nullopt if
  // there is none.
  virtual std::optional<std::pair<VersionId, std::string>> inline_attachment(
      std::string_view row) const = 0;

  // All attachments that a replica with this row needs. A replica that was away gets them with the
  // row.
  virtual std::vector<std::pair<VersionId, std::string>> attachments(std::string_view row) const {
    auto one = inline_attachment(row);
    if (!one) return {};
    return {std::move(*one)};
  }
  // The versions whose blocks this row names: a replica that has reclaimed them refuses the row.
  virtual std::vector<VersionId> brings(std::string_view row) const { return {}; }
  // Whether the row will never be read again. Each replica erases such a row by itself, without a
  // tombstone, and leaves it out when replicas compare their rows.
  virtual bool dead(std::string_view row, const RowLookup& lookup) const { return false; }

  // Called on a replica when `fresh` takes the place of `old` (nullopt: tombstone or missing). Data
  // that `old` names and `fresh` does not may be reclaimed once `fresh` is committed. (A companion
  // of `fresh` may name that data, too, so a quorum is asked first.) Additions to `batch` are
  // durable with the row.
  virtual void on_replace(const RegisterKey& key, ReplacedRow old,
                          const std::optional<std::string>& fresh, WriteBatch& batch) const = 0;

  // Whether rows of this table count for the usage of their bucket. Then their keys begin with the
  // bucket's id.
  virtual bool counts() const { return false; }
  virtual Usage usage(std::string_view row) const { return {}; }

  // True if the rows are not registers, and replicas join them in any order (store/merged).
  // The rank rises with every join that adds something, and equal ranks mean equal rows.
  virtual bool joins() const { return false; }
  struct Joined {
    std::string row;
    Rank rank;
  };
  // Errors: kCorrupt.
  virtual Result<Joined> join(std::string_view mine, std::string_view theirs) const {
    return fail(ErrorCode::kInvalid, "internal error: rows of this table cannot be merged");
  }
};

struct ReadResult {
  std::optional<std::string> row;         // nullopt: missing or deleted
  bool hidden = false;                    // range() skips the row
  std::optional<std::string> attachment;  // the inline attachment, if it exists and was asked for
  // The rank of the row or tombstone, which rises with each write. Zero for a missing key, after
  // its tombstone was removed, and in tables without ballots.
  Rank rank;
  bool stale = false;  // no quorum answered (ReadMode::kStale)
};

struct RangeQuery {
  TableId table{};
  PartitionId partition = 0;
  std::string begin;  // inclusive
  std::string end;    // exclusive
  size_t limit = 0;   // live items (rows and prefixes together) wanted at most
  // Keys that contain `delimiter` at or after byte `delimiter_from` are folded into one item per
  // prefix.
  std::string delimiter;
  size_t delimiter_from = 0;
  bool with_hidden = false;  // hidden rows are items like others
  Fence fence;
  ReadMode mode = ReadMode::kQuorum;  // as in Registers::read_as
};
struct RangeItem {
  std::string key;  // or, for a prefix, the key up to and including the delimiter
  std::string row;  // empty for a prefix
  bool is_prefix = false;
};
struct RangePage {
  std::vector<RangeItem>
      items;  // sorted; every item agreed by a quorum or settled by a register read
  bool truncated = false;
  std::string next;    // where to go on (inclusive) when truncated
  bool stale = false;  // as in ReadResult
};

// For requests of several steps. Both answer nullopt unless the partition has a replica at this
// site, and no quorum.
class SiteShortcuts {
 public:
  virtual ~SiteShortcuts() = default;
  // The node that writes go to. A row may leave together with a block that goes there, too.
  virtual std::optional<NodeId> holder(PartitionId partition) const = 0;
  // The row of this site's replica. It may be old, or never be chosen.
  virtual Task<std::optional<std::string>> guess(RegisterKey key) = 0;
};

class Registers {
 public:
  virtual ~Registers() = default;

  // Returns the table's reply once the write is chosen (durable on a quorum). Errors: what apply()
  // refused; kStale; kConflict (certainly not written: another write was in flight);
  // kUnknownOutcome (may or may not have happened; never executed twice); kUnavailable (certainly
  // not written: no quorum), kTimeout never, kNoSpace, kOverloaded.
  virtual Task<Result<std::string>> mutate(RegisterKey key, Mutation mutation,
                                           TimePoint deadline) = 0;

  // Linearizable. Errors: kStale, kUnavailable, kCorrupt.
  virtual Task<Result<ReadResult>> read(RegisterKey key, bool with_inline, Fence fence,
                                        TimePoint deadline) = 0;

  // Linearizable per key: a page shows exactly what a read of each key would show. Errors: as read.
  virtual Task<Result<RangePage>> range(RangeQuery query, TimePoint deadline) = 0;
  // As read, for clients. Background work must not use it: that would keep leases alive.
  virtual Task<Result<ReadResult>> read_as(ReadMode mode, RegisterKey key, bool with_inline,
                                           Fence fence, TimePoint deadline) {
    return read(std::move(key), with_inline, fence, deadline);
  }

  // Durable on a quorum of the partition, before the row that names them is written.
  virtual Task<Status> put_attachments(PartitionId partition, std::vector<Attachment> rows,
                                       Fence fence, TimePoint deadline) = 0;
  // Reads the copy of any replica, the local one first, since attachments are immutable. Errors:
  // kNotFound (no replica of a quorum has it), kUnavailable.
  virtual Task<Result<std::string>> read_attachment(PartitionId partition, VersionId owner,
                                                    std::string suffix, TimePoint deadline) = 0;

  // When it completes, a quorum of the partition refuses requests for the bucket under a lower
  // generation.
  virtual Task<Status> fence(PartitionId partition, Fence fence, TimePoint deadline) = 0;

  // The current wall times of a quorum of the partition's replicas. Errors: kUnavailable.
  virtual Task<Result<std::vector<WallTime>>> clocks(PartitionId partition, TimePoint deadline) = 0;

  // nullptr: all nodes are in one room.
  virtual SiteShortcuts* shortcuts() { return nullptr; }

  // The state of a key on this replica alone, without asking others: for reclaiming.
  struct LocalState {
    std::optional<std::string> row;
    bool committed = false;  // or the key is missing
  };
  virtual Result<LocalState> local(const RegisterKey& key) = 0;
};

}  // namespace covey
