// The first byte of every key in the metadata store says which table it belongs to. Numbers are
// fixed for ever; docs/internals/formats/metadata.md describes each.
#pragma once

#include <cstdint>
#include <string>

namespace covey {

enum class TableId : uint8_t {
  kTemplates = 0x0f,  // number u16 BE -> what packed rows have in common (row_templates.h)
  // Registers (store/register): [table][partition u16 BE][register key].
  kHeads = 0x10,      // bucket id, shard u16 BE, object key -> HeadRow
  kUploads = 0x11,    // bucket id, shard u16 BE, object key, 0x00, upload id -> UploadRow
  kParts = 0x12,      // upload id, part number u32 BE -> PartRow
  kBuckets = 0x13,    // bucket name -> BucketRow
  kBlockRefs = 0x14,  // source version id, destination version id -> block_ref_row
  // The same for available buckets (store/merged): the same keys, but replicas join the rows.
  kAvailableHeads = 0x15,
  kAvailableUploads = 0x16,
  kAvailableParts = 0x17,
  kVersions = 0x18,  // past versions: bucket id, shard u16 BE, object key, order -> HeadRow
  // The event stream (docs/internals/adr/0017-notifications.md).
  kEventStreams = 0x19,  // bucket id -> EventStreamRow
  kChanges = 0x1a,       // companions of heads: head key, order, version id, aspect -> ChangeRow
  kWaiting = 0x1b,  // bucket id, subscriber, 0x00, the rest of a change row's key -> WaitingRow
  kGraves = 0x1c,   // companions of heads: removed versions of linked buckets, keyed as kVersions
  // The import (docs/internals/adr/0019-migration.md).
  kAliases = 0x1d,  // companions of heads: head key, hash of an old id -> VersionMessage
  kImports = 0x1e,  // id of an import -> ImportState
  // Beside registers.
  kAttachments = 0x20,  // [table][partition u16 BE][owner version id 16][suffix] -> immutable row
  kPartitions = 0x21,   // [table][partition u16 BE] -> promised ballot, floor
  kFences =
      0x22,  // [table][partition u16 BE][bucket id] -> generation below which requests are refused
  kGarbage = 0x23,    // store/objects: replaced rows, whose data is to be reclaimed
  kActors = 0x24,     // store/merged: [table][partition u16 BE] -> this node's actor id
  kHints = 0x25,      // store/merged: [table][partition u16 BE][table][key] -> rows for other nodes
  kSeals = 0x26,      // store/merged: [table][bucket id] -> the bucket takes no more writes
  kConflicts = 0x27,  // store/merged: [table][number u64 BE] -> ConflictEvent
  kUsages = 0x28,  // [table][partition u16 BE][bucket id] -> what the bucket holds there (usage.h)
  kPositions = 0x29,  // [table][partition u16 BE][bucket id][rank 32] -> a change row's key
  kChangeLog = 0x2a,  // [table][partition u16 BE][log id][end offset] -> keys of changed rows
  // Local.
  kControl = 0x30,     // control tables (store/table): [table][table name NUL][key]
  kBlockIndex = 0x40,  // store/block: home u16 BE, version id, index u32 BE -> location
  kBlockDebts = 0x41,  // store/block: likewise: copies owed
  kSegments = 0x42,    // store/block: per-segment state
  kRefused =
      0x43,  // store/block: version ids whose blocks were reclaimed and may never be named again
  kBlockRepairs = 0x44,  // store/block: as kBlockDebts: blocks that this node lacks and looks for
  kCoded = 0x45,         // store/block: home u16 BE, version id -> CodedRow, for 2+1
  kCopyClasses = 0x46,   // store/erasure: home u16 BE, version id, holder -> owner, storage class
  kCache = 0x47,         // store/block: as kBlockIndex, of the blocks in a gateway's cache
  kExpiringRefusals = 0x48,  // store/block: segment id, home u16 BE, version id -> segment ids
  kBlockCounts = 0x49,       // store/block: segment id or home u16 BE -> bytes (saved_counts.h)
  kCodedWide = 0x4a,         // store/block: as kCoded, for 3+2
  kNode =
      0x50,  // this node's own: boot epoch, adopted layout, what it remembers of peers' sequences
};

// The smallest key above every key that starts with `prefix`; empty: there is none.
inline std::string prefix_end(std::string prefix) {
  while (!prefix.empty() && prefix.back() == '\xff') prefix.pop_back();
  if (!prefix.empty()) prefix.back() = static_cast<char>(prefix.back() + 1);
  return prefix;
}

// The keys of a table are in [table_begin, table_end).
inline std::string table_begin(TableId table) { return std::string(1, static_cast<char>(table)); }
inline std::string table_end(TableId table) {
  return std::string(1, static_cast<char>(static_cast<uint8_t>(table) + 1));
}

}  // namespace covey
