// Entry: a register's row as a replica keeps it, with its rank. Format: formats/registers.md.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"
#include "store/meta/body_rows.h"
#include "store/register/rank.h"
#include "store/register/rare_list.h"
#include "store/register/registers.h"

namespace covey {

inline constexpr size_t kEntryOperationsMax = 4;  // with more ids fewer repeated requests get 503
inline constexpr size_t kEntryNamesMax = 1024;

// An attachment that was accepted with the row. A write that commits the row again carries it, too.
struct AttachmentName {
  VersionId owner;
  std::string suffix;
  bool operator==(const AttachmentName&) const = default;
};

// A companion: a row that is accepted together with its head (registers.h).
struct CompanionName {
  TableId table{};
  std::string key;
  auto operator<=>(const CompanionName&) const = default;
};

using CompanionNames = RareList<CompanionName>;

struct Entry {
  Rank rank;
  bool tombstone = false;
  bool committed = false;               // known to be chosen
  bool hidden = false;                  // RegisterTable::Write
  std::vector<OperationId> operations;  // newest first
  std::vector<AttachmentName> names;
  // The companions of a head that is not yet committed: a node that passes the head on sends them
  // along. A committed head needs none, since its companions are chosen, too; encoding leaves them
  // out.
  CompanionNames companions;
  std::string row;  // of a tombstone: its remains (RegisterTable::Write)
  bool operator==(const Entry&) const = default;
};

struct Companion {
  CompanionName name;
  Entry entry;
};
using Companions = RareList<Companion>;
// Whether `companions` are exactly those that `head` names, under its rank.
bool belong(const Entry& head, const Companions& companions);

std::string encode_entry(const Entry& entry);
Result<Entry> decode_entry(std::string_view bytes);

// The parts of an entry that a walk needs, borrowed from its bytes.
struct EntryView {
  Rank rank;
  bool tombstone = false;
  bool committed = false;
  bool hidden = false;
  std::string_view rank_bytes;  // equal exactly when the ranks are equal
  std::string_view row;
};
Result<EntryView> view_entry(std::string_view bytes);

// Sets the committed flag of an encoded entry in place. REQUIRES: view_entry() accepts it.
void mark_committed(std::string& bytes);
size_t committed_flag_offset();  // of the byte that this changes

// The promise of a replica for a partition.
struct PartitionState {
  Ballot promised;
  Rank floor;  // a missing key accepts no row at or below this rank
};
std::string encode_partition_state(const PartitionState& state);
Result<PartitionState> decode_partition_state(std::string_view bytes);

// Keys of the metadata store.
std::string register_store_key(const RegisterKey& key);
std::string register_store_prefix(TableId table, PartitionId partition);
inline constexpr size_t kStorePrefixBytes = 3;
std::string partition_store_key(PartitionId partition);
std::string fence_store_key(PartitionId partition, const BucketId& bucket);

}  // namespace covey
