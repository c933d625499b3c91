// RankHistory: which rows this replica certainly never took. A holder that hears this from every
// other replica knows that a write in doubt was not written (docs/internals/protocol.md, "When the
// outcome is not known").
//
// Loop thread only.
#pragma once

#include <map>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/core/ids.h"
#include "store/register/rank.h"

namespace covey {

inline constexpr size_t kTakenBallotsMax = 4;  // per partition
inline constexpr size_t kSkippedKeysMax = 2048;

class RankHistory {
 public:
  // The partition promises a ballot above `promised`: what it takes from now on is known here.
  void begin(PartitionId partition, const Ballot& promised);
  // A row of this rank takes the place of what stood `at` the key: the floor if it was missing.
  void took(PartitionId partition, const Ballot& promised, const std::string& store_key,
            const Rank& at, const Rank& rank);
  // `at`: what stands for the key now.
  bool never_took(PartitionId partition, const std::string& store_key, const Rank& at,
                  const Rank& rank) const;

 private:
  // What this process took for a partition: the highest row under each of the last ballots above
  // `since`.
  struct TakenRanks {
    Ballot since;
    std::vector<Rank> tops;  // oldest ballot first
  };
  // The last time that a key's row gave way to one of another ballot: nothing in between was ever
  // the key's row here, neither of this process nor of one before it.
  struct Skipped {
    Rank from, to;
  };
  void displaced(const std::string& store_key, const Rank& old, const Rank& fresh);
  bool above_taken(PartitionId partition, const Rank& rank) const;
  bool skipped(const std::string& store_key, const Rank& rank, const Rank& at) const;

  std::map<PartitionId, TakenRanks> taken_;
  std::unordered_map<std::string, Skipped> skipped_;  // by store key
};

}  // namespace covey
