// Guards: a write across sites leaves before the step that it rests on has ended. The replica at
// the other site checks that step instead (protocol.md, "Across sites").
#pragma once

#include <optional>
#include <string_view>

#include "base/core/result.h"
#include "store/register/rank.h"

namespace covey {

// A replica's answer to a Learn, without the row.
struct KeySummary {
  Rank rank;   // zero: the key is missing
  Rank floor;  // of a missing key
  // Missing, or a committed tombstone without remains. Replicas collect these at different times.
  bool gone = false;

  // Whether a Learn that hears both answers finds this one's state.
  bool covers(const KeySummary& other) const {
    if (gone && other.gone) return true;
    return other.rank == Rank{} ? other.floor < rank : other.rank <= rank;
  }
};

// The answer of a replica near the gateway, which a proposal brings along.
struct NearAnswer {
  NodeId replica;
  Ballot ballot;  // that it had promised
  KeySummary key;
};

// The only block of a row. It is durable on one replica, and on its way to another.
struct BlockUnderWay {
  VersionId version;
  NodeId stored_at;
};
// The detail of a kConflict: nothing was written. Write the row again when the block is on a
// quorum.
inline constexpr std::string_view kBlockLate = "block-late";
inline std::unexpected<Error> block_late() {
  return fail(ErrorCode::kConflict, "the data block for this write has not arrived yet",
              std::string(kBlockLate));
}

// What a replica checks before it takes an Accept. The holder's own replica vouches for the same,
// and the two are a quorum.
struct Guard {
  std::optional<KeySummary> base;  // the state from which the row was made covers this replica's
  std::optional<BlockUnderWay> block;  // it is durable on this replica
  bool empty() const { return !base && !block; }
};

}  // namespace covey
