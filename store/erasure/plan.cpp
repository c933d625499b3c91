#include "store/erasure/plan.h"

#include <algorithm>

#include "store/block/segment_options.h"

namespace covey {

ErasurePlan plan_erasure(const ErasureFacts& facts) {
  ErasurePlan plan;
  uint32_t data_blocks = facts.wanted.blocks, xor_pairs = 0;
  for (const BlockIndex::Listed& one : facts.blocks) {
    if (is_xor(one.id)) xor_pairs = pair_of(one.id) + 1;
    if (!is_xor(one.id)) data_blocks = std::max(data_blocks, one.id.index + 1);
    plan.slow = plan.slow || one.id.index > 0 || one.bytes >= kSlowBodyBytesMin;
  }
  plan.slow = plan.slow && facts.wanted.named && facts.wanted.profile.slow;
  plan.pairs = std::max({data_blocks / 2, xor_pairs, facts.row ? facts.row->pairs : 0});
  uint64_t own_bytes = 0, data_bytes = 0;
  bool has_others = false;
  for (const BlockIndex::Listed& one : facts.blocks) {
    if (pair_of(one.id) >= plan.pairs) continue;
    if (column_of(one.id) == facts.column) own_bytes += one.bytes;
    if (!is_xor(one.id)) data_bytes += one.bytes;
    has_others = has_others || column_of(one.id) != facts.column;
  }
  plan.is_cut = facts.row && facts.row->cut && facts.row->pairs == plan.pairs && !has_others;
  plan.half_bytes = plan.is_cut ? own_bytes : data_bytes / 2;
  if (plan.pairs == 0) return plan;
  const bool wanted = facts.column && facts.wanted.named && facts.wanted.profile.coded;
  // What no object uses is on its way out, or a copy elsewhere has not been told of yet.
  const bool may_stay = facts.column && !facts.wanted.named && facts.any_class_coded;
  if (wanted && !plan.is_cut) plan.step = ErasurePlan::Step::kCode;
  if (!wanted && !may_stay && (facts.row || xor_pairs > 0)) plan.step = ErasurePlan::Step::kUndo;
  return plan;
}

}  // namespace covey
