// What this node has to do with its blocks of one version. Pure.
#pragma once

#include <optional>
#include <vector>

#include "store/block/coverage.h"
#include "store/erasure/classes.h"

namespace covey {

// Of all objects that use a version's blocks, the one with the hottest class decides.
struct WantedProfile {
  bool named = false;  // an object uses them
  StorageProfile profile{true, true};
  uint32_t blocks = 0;  // as far as this replica's rows tell; 0: only copies elsewhere use them
  uint64_t bytes = 0;   // likewise

  void add(StorageProfile of_user, uint32_t used_blocks) {
    named = true, blocks = std::max(blocks, used_blocks);
    profile = {profile.coded && of_user.coded, profile.slow && of_user.slow};
  }
};

struct ErasureFacts {
  WantedProfile wanted;
  std::vector<BlockIndex::Listed> blocks;
  CodedRows rows;
  ErasureCode code = ErasureCode::kNarrow;  // of the layout
  std::optional<uint8_t> column;            // under that code
  bool any_class_coded = false;
};

struct ErasurePlan {
  enum class Step { kNothing, kCode, kUndo } step = Step::kNothing;
  uint32_t blocks = 0;  // to code, or to undo
  bool slow = false;
  bool converts = false;  // the step removes the other code
  // Estimates, because the sizes of other replicas' blocks are not known here.
  uint64_t data_bytes = 0;      // in the stripes that exist, or else in those that would
  uint64_t unpaired_bytes = 0;  // of those, a last block that has no partner
  uint64_t column_bytes = 0;    // this node's share of them

  // What coding has freed here, or would free.
  uint64_t saved_bytes() const { return data_bytes - std::min(data_bytes, column_bytes); }
};

ErasurePlan plan_erasure(const ErasureFacts& facts);

}  // namespace covey
