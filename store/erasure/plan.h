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

  void add(StorageProfile of_user, uint32_t used_blocks) {
    named = true, blocks = std::max(blocks, used_blocks);
    profile = {profile.coded && of_user.coded, profile.slow && of_user.slow};
  }
};

struct ErasureFacts {
  WantedProfile wanted;
  std::vector<BlockIndex::Listed> blocks;
  std::optional<CodedRow> row;
  std::optional<uint8_t> column;
  bool any_class_coded = false;
};

struct ErasurePlan {
  enum class Step { kNothing, kCode, kUndo } step = Step::kNothing;
  uint32_t pairs = 0;  // to code, or to undo
  bool slow = false;
  // About half of the bytes in pairs: what coding has freed here, or would free.
  uint64_t half_bytes = 0;
  bool is_cut = false;
};

ErasurePlan plan_erasure(const ErasureFacts& facts);

}  // namespace covey
