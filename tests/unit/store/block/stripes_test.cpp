#include "store/block/stripes.h"

#include <bit>

#include "tests/unit/store/block/block_node.h"

using namespace covey;

namespace {

using StripeBlocks = std::map<BlockId, Blob>;

// The data blocks with these contents, and their parity.
StripeBlocks encoded(const Stripe& stripe, const std::vector<std::string>& data) {
  StripeBlocks blocks;
  for (uint32_t i = 0; i < stripe.width; ++i) blocks[stripe.data()[i]] = Blob::copy(data[i]);
  const StripeBlocks inputs = blocks;
  for (const BlockId& id : stripe.blocks()) blocks[id] = compute_block(id, inputs).value();
  return blocks;
}

// nullopt: inputs_of() finds too few.
std::optional<std::string> restored(const BlockId& id, const StripeBlocks& left) {
  StripeBlocks inputs;
  for (const BlockId& one :
       inputs_of(id, [&](const BlockId& other) { return left.contains(other); }))
    inputs[one] = left.at(one);
  if (inputs.empty()) return std::nullopt;
  return std::string(compute_block(id, inputs).value().view());
}

}  // namespace

TEST_CASE("a stripe is restored from any of its blocks that are as many as its data blocks") {
  const VersionId version = block(1, 0).version;
  const Stripe stripes[] = {{version, ErasureCode::kNarrow, 4, 2},
                            {version, ErasureCode::kWide, 3, 3},
                            {version, ErasureCode::kWide, 3, 2},
                            {version, ErasureCode::kWide, 3, 1}};
  const std::vector<size_t> all_sizes[] = {
      {5000, 5000, 5000}, {5000, 1, 63}, {1, 5000, 17}, {65, 33, 5001}};
  for (const Stripe& stripe : stripes)
    for (const std::vector<size_t>& sizes : all_sizes) {
      std::vector<std::string> data;
      for (uint32_t i = 0; i < 3; ++i) data.push_back(BlockNode::payload(block(1, i), sizes[i]));
      const StripeBlocks all = encoded(stripe, data);
      const std::vector<BlockId> ids = stripe.blocks();
      for (uint32_t kept = 0; kept < 1U << ids.size(); ++kept) {
        StripeBlocks left;
        for (size_t i = 0; i < ids.size(); ++i)
          if ((kept >> i & 1) != 0) left[ids[i]] = all.at(ids[i]);
        for (const BlockId& id : ids) {
          if (left.contains(id)) continue;
          const bool suffices = std::cmp_greater_equal(std::popcount(kept), stripe.width);
          EXPECT(restored(id, left) ==
                 (suffices ? std::optional(std::string(all.at(id).view())) : std::nullopt));
        }
      }
    }
}

TEST_CASE("the parity of one code is computed from the stripes of the other") {
  const VersionId version = block(1, 0).version;
  const Stripe wide{version, ErasureCode::kWide, 0, 3};
  const StripeBlocks wanted = encoded(wide, {"zero", "one", "two"});
  StripeBlocks left = encoded({version, ErasureCode::kNarrow, 0, 2}, {"zero", "one"});
  left.merge(encoded({version, ErasureCode::kNarrow, 2, 2}, {"two", "three"}));
  left.erase(block(1, 0)), left.erase(block(1, 2));
  const std::vector<BlockId> relatives = relatives_of(*wide.block(4));
  for (const auto& [id, bytes] : left) EXPECT(std::ranges::binary_search(relatives, id));
  EXPECT(restored(*wide.block(4), left) == wanted.at(*wide.block(4)).view());
}

TEST_CASE("blocks that do not belong together give none") {
  const Stripe stripe{block(1, 0).version, ErasureCode::kNarrow, 0, 2};
  const StripeBlocks all = encoded(stripe, {std::string(100, 'e'), std::string(100, 'o')});
  const BlockId parity = *stripe.block(2);
  const Blob other = Blob::own(std::string(100, 'x'));
  EXPECT(compute_block(block(1, 0), {{block(1, 1), other}, {parity, all.at(parity)}})
             .is(ErrorCode::kCorrupt));
  for (size_t size = 0; size < all.at(parity).size(); ++size) {
    const StripeBlocks inputs{{block(1, 0), all.at(block(1, 0))},
                              {parity, all.at(parity).slice(0, size)}};
    EXPECT(compute_block(block(1, 1), inputs).is(ErrorCode::kCorrupt));
  }
}

TEST_CASE("the byte form and the index of a parity block stay") {
  const VersionId version = block(1, 0).version;
  const Stripe narrow{version, ErasureCode::kNarrow, 6, 2}, wide{version, ErasureCode::kWide, 6, 2};
  EXPECT(narrow.block(2)->index == 0x8000'0003);
  EXPECT(hex_encode(encoded(narrow, {"ab", "c"}).at(*narrow.block(2)).view()) ==
         "0262020000003629a2e201000000c733eb20");
  EXPECT((wide.block(3)->index == 0xc000'0014 && wide.block(4)->index == 0xc000'0015));
  // 0x61 + 2 * 0x63 is 0xa7.
  EXPECT(hex_encode(encoded(wide, {"ab", "c"}).at(*wide.block(4)).view()) ==
         "a762020000003629a2e201000000c733eb20");
  // 4 * 0x80 is 0x3a under the polynomial 0x11d.
  const Stripe full{version, ErasureCode::kWide, 0, 3};
  const std::string zero(1, '\0');
  EXPECT(encoded(full, {zero, zero, "\x80"}).at(*full.block(4)).view().front() == '\x3a');
}
