#include "store/erasure/plan.h"

#include <algorithm>

#include "store/block/segment_options.h"

namespace covey {

namespace {

// Estimates the bytes in the first `blocks` of the version, and in this node's column of them.
void measure(const ErasureFacts& facts, uint32_t blocks, ErasurePlan& plan) {
  uint64_t usual = 0;  // of a block that is not here
  for (const BlockIndex::Listed& one : facts.blocks) usual = std::max<uint64_t>(usual, one.bytes);
  if (usual == 0) usual = facts.wanted.bytes / std::max<uint32_t>(facts.wanted.blocks, 1);
  const auto size_of = [&](uint32_t index) -> uint64_t {
    const auto found = std::ranges::lower_bound(
        facts.blocks, index, {}, [](const BlockIndex::Listed& one) { return one.id.index; });
    return found != facts.blocks.end() && found->id.index == index ? found->bytes : usual;
  };
  for (uint32_t index = 0; index < blocks; ++index) plan.data_bytes += size_of(index);
  if (facts.wanted.blocks == blocks && facts.wanted.bytes > 0) plan.data_bytes = facts.wanted.bytes;
  if (blocks % 2 == 1) plan.unpaired_bytes = size_of(blocks - 1);
  if (facts.rows.is_cut()) {
    for (const BlockIndex::Listed& one : facts.blocks)
      if (is_parity(one.id) || one.id.index < blocks) plan.column_bytes += one.bytes;
    return;
  }
  for (uint32_t index = 0; index < blocks; index += data_columns(facts.code))
    if (const auto own =
            Stripe::of_data({{}, index}, facts.code, blocks).block(facts.column.value_or(0)))
      plan.column_bytes += size_of(own->index);
}

// Whether this node has nothing but its column of the first `blocks`, under the layout's code.
bool has_only_column(const ErasureFacts& facts, uint32_t blocks) {
  const std::optional<CodedRow>& row = facts.rows[facts.code];
  if (!row || !row->cut || row->blocks != blocks || facts.rows[other_code(facts.code)])
    return false;
  return std::ranges::all_of(facts.blocks, [&](const BlockIndex::Listed& one) {
    const BlockId data = data_of(one.id).front();
    if (data.index >= blocks) return !is_parity(one.id);
    return Stripe::of_data(data, facts.code, blocks).block(*facts.column) == one.id;
  });
}

}  // namespace

ErasurePlan plan_erasure(const ErasureFacts& facts) {
  ErasurePlan plan;
  uint32_t data_blocks = facts.wanted.blocks, in_stripes = facts.rows.blocks();
  for (const BlockIndex::Listed& one : facts.blocks) {
    if (is_parity(one.id)) in_stripes = std::max(in_stripes, Stripe::of_parity(one.id).end());
    if (!is_parity(one.id)) data_blocks = std::max(data_blocks, one.id.index + 1);
    plan.slow = plan.slow || one.id.index > 0 || one.bytes >= kSlowBodyBytesMin;
  }
  plan.slow = plan.slow && facts.wanted.named && facts.wanted.profile.slow;
  plan.blocks = coded_blocks(facts.code, std::max(data_blocks, in_stripes));
  measure(facts, facts.rows.is_cut() ? facts.rows.blocks() : plan.blocks, plan);
  // What no object uses is on its way out, or a copy elsewhere has not been told of yet. It keeps
  // its form, but not the other code, which may tolerate fewer failures. It then becomes copies: a
  // replica without a row would never confirm the new code.
  const bool may_stay = facts.column && !facts.wanted.named && facts.any_class_coded;
  const bool has_other_code = facts.rows[other_code(facts.code)].has_value();
  if (may_stay && !has_other_code) return plan;
  const bool wanted = facts.column && facts.wanted.named && facts.wanted.profile.coded;
  if (wanted && plan.blocks > 0) {
    if (!has_only_column(facts, plan.blocks)) plan.step = ErasurePlan::Step::kCode;
  } else if (in_stripes > 0) {
    plan.step = ErasurePlan::Step::kUndo, plan.blocks = in_stripes;
  }
  plan.converts = has_other_code && facts.rows.is_cut();
  return plan;
}

}  // namespace covey
