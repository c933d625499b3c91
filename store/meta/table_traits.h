// What the tables of the metadata store are, said once for all who ask "every table that ...".
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "store/meta/keyspace.h"

namespace covey {

// What a row names that lies elsewhere: blocks, and attachments of a version.
enum class RowNames : uint8_t { kNothing, kOfHead, kOfUpload, kOfPart };

struct TableTraits {
  bool exists = false;
  // Rows of available buckets, which are joined: there may be several of one key.
  bool joined = false;
  RowNames names = RowNames::kNothing;
  // The rows go when the node no longer keeps their partition.
  bool purged = false;
  // Where this node's blocks are. It stays true when the node gets a new id.
  bool of_blocks = false;
};

// There is no default case: a new table does not compile until it is described here.
constexpr TableTraits traits_of(TableId table) {
  switch (table) {
    case TableId::kHeads:
    case TableId::kVersions: return {.exists = true, .names = RowNames::kOfHead, .purged = true};
    case TableId::kUploads: return {.exists = true, .names = RowNames::kOfUpload, .purged = true};
    case TableId::kParts: return {.exists = true, .names = RowNames::kOfPart, .purged = true};
    // A reference names versions, not blocks: store/sync/named_versions.h reads it.
    case TableId::kBuckets:
    case TableId::kEventStreams:
    case TableId::kChanges:
    case TableId::kWaiting:
    case TableId::kGraves:
    case TableId::kAliases:
    case TableId::kImports:
    case TableId::kBlockRefs: return {.exists = true, .purged = true};

    case TableId::kAvailableHeads:
      return {.exists = true, .joined = true, .names = RowNames::kOfHead, .purged = true};
    case TableId::kAvailableUploads:
      return {.exists = true, .joined = true, .names = RowNames::kOfUpload, .purged = true};
    case TableId::kAvailableParts:
      return {.exists = true, .joined = true, .names = RowNames::kOfPart, .purged = true};

    case TableId::kAttachments:
    case TableId::kPartitions:
    case TableId::kFences:
    case TableId::kActors:
    case TableId::kPositions:
    case TableId::kUsages: return {.exists = true, .purged = true};

    // A node that returns to a partition, also with a new id, must not rely on a code that the
    // others have dropped. It adopts their rows instead.
    case TableId::kCoded:
    case TableId::kCodedWide: return {.exists = true, .purged = true};

    case TableId::kBlockIndex:
    case TableId::kBlockDebts:
    case TableId::kSegments:
    case TableId::kRefused:
    case TableId::kExpiringRefusals:
    case TableId::kCopyClasses:
    case TableId::kCache:
    case TableId::kBlockRepairs: return {.exists = true, .of_blocks = true};

    // Garbage is purged by the partition that its rows name, hints when they are handed over.
    case TableId::kGarbage:
    case TableId::kTemplates:
    case TableId::kHints:
    case TableId::kChangeLog:
    case TableId::kBlockCounts:
    case TableId::kSeals:
    case TableId::kConflicts:
    case TableId::kControl:
    case TableId::kNode: return {.exists = true};
  }
  return {};
}

// Whether replicas compare the table's rows: registers, whose ids come first, and fences.
constexpr bool is_replicated(TableId table) {
  return (table >= TableId::kHeads && table < TableId::kAttachments) || table == TableId::kFences;
}

// The tables whose traits `kWanted` accepts, in the order of their ids.
template <auto kWanted>
consteval auto tables_with() {
  constexpr auto wanted = [](int id) {
    const TableTraits traits = traits_of(static_cast<TableId>(id));
    return traits.exists && kWanted(traits);
  };
  constexpr size_t count = [&] {
    size_t found = 0;
    for (int id = 0; id < 256; ++id) found += wanted(id);
    return found;
  }();
  std::array<TableId, count> tables{};
  size_t at = 0;
  for (int id = 0; id < 256; ++id)
    if (wanted(id)) tables[at++] = static_cast<TableId>(id);
  return tables;
}

inline constexpr auto kJoinedTables = tables_with<[](TableTraits t) { return t.joined; }>();
inline constexpr auto kNamingTables =
    tables_with<[](TableTraits t) { return t.names != RowNames::kNothing; }>();
// Each of their rows is an object, or a delete marker.
inline constexpr auto kObjectTables =
    tables_with<[](TableTraits t) { return t.names == RowNames::kOfHead; }>();

}  // namespace covey
