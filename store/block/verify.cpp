#include "store/block/verify.h"

#include "store/block/block_loads.h"

namespace covey {

Task<Result<std::string>> verify_copies(SegmentStore& segments, const Coverage& coverage,
                                        PartitionId home, std::vector<BlockId> ids) {
  CO_TRY_STATUS(segments.watch().check_measured());
  const BlockIndex& index = segments.index();
  std::string answers;
  for (const BlockId& id : ids) {
    const BlockKey key{home, id};
    std::vector<BlockId> to_read(1, id);
    if (coverage.is_possible() && !index.has(key) && coverage.is_covered(key)) {
      to_read = relatives_of(id);
      co_await load_blocks(index, home, to_read);
    }
    for (const BlockId& one : to_read) {
      const BlockKey copy{home, one};
      if (!index.has(copy)) continue;
      const auto read = co_await segments.read_record(copy);
      if (!read && index.has(copy)) co_return std::unexpected<Error>(read.error());
    }
    CO_TRY(const bool given_back, index.refused_for_good(id.version));
    const Holding uncovered = index.has(key) ? Holding::kUncovered : Holding::kLacks;
    answers +=
        static_cast<char>(given_back || coverage.is_covered(key) ? Holding::kHas : uncovered);
  }
  co_return answers;
}

}  // namespace covey
