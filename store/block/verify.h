// The answer to kVerify (block_messages.h): which blocks another node may drop its copy of.
#pragma once

#include <string>
#include <vector>

#include "store/block/coverage.h"
#include "store/block/segment_store.h"

namespace covey {

// Reads the copies here, which sets bad ones aside. Errors: kCorrupt, kIo, kUnavailable.
Task<Result<std::string>> verify_copies(SegmentStore& segments, const Coverage& coverage,
                                        PartitionId home, std::vector<BlockId> ids);

}  // namespace covey
