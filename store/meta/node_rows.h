// Keys of the table kNode. Some of these rows are counters. A store that lost a part of its past
// must continue them above any number that it may have used.
#pragma once

#include <string>
#include <string_view>

#include "store/meta/keyspace.h"

namespace covey {

inline constexpr std::string_view kRegisterBootRow = "register-boot";  // u32
inline constexpr std::string_view kControlFloorRow = "control-floor";  // u64
inline constexpr std::string_view kStartsRow = "starts";               // u64
inline constexpr std::string_view kLeasesRow = "leases";  // this node has granted read leases
inline constexpr std::string_view kPeersRow = "peers";
inline constexpr std::string_view kOwnAddressRow = "own-address";
inline constexpr std::string_view kTrafficRow = "traffic";
inline constexpr std::string_view kCheckpointRow = "checkpoint";  // store/block/saved_counts.h
inline constexpr std::string_view kCursorsRows = "cursors/";      // then the partition
inline constexpr std::string_view kDueRows = "due/";              // store/sync/due_time.h
inline constexpr std::string_view kBodySweepRow = "body-sweep";   // store/sync/body_mover.h
// Sorts behind all other rows, so that a fold writes it in the transaction with its position.
inline constexpr std::string_view kChangeLogsRow = "~change-logs";

inline std::string node_row_key(std::string_view name) {
  return table_begin(TableId::kNode).append(name);
}

}  // namespace covey
