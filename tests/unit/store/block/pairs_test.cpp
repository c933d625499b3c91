#include "store/block/pairs.h"

#include "tests/unit/store/block/block_node.h"

using namespace covey;

TEST_CASE("any two blocks of a pair give the third") {
  for (const auto& [even_size, odd_size] : {std::pair(5000, 5000), {5000, 1}, {1, 5000}}) {
    const std::string even = BlockNode::payload(block(1, 0), even_size);
    const std::string odd = BlockNode::payload(block(1, 1), odd_size);
    const Blob xored = third_of(kXorColumn, even, odd).value();
    EXPECT(third_of(0, xored.view(), odd).value().view() == even);
    EXPECT(third_of(1, xored.view(), even).value().view() == odd);
  }
}

TEST_CASE("blocks that do not belong together give none") {
  const std::string even(100, 'e'), odd(100, 'o');
  const Blob xored = third_of(kXorColumn, even, odd).value();
  EXPECT(third_of(0, xored.view(), std::string(100, 'x')).is(ErrorCode::kCorrupt));
  for (size_t size = 0; size < xored.size(); ++size)
    EXPECT(third_of(1, xored.view().substr(0, size), even).is(ErrorCode::kCorrupt));
}

TEST_CASE("the byte form of an XOR block stays") {
  EXPECT(hex_encode(third_of(kXorColumn, "ab", "c").value().view()) ==
         "0262020000003629a2e201000000c733eb20");
}
