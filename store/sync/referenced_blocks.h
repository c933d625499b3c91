// A renamed object's blocks stay in their home partition, where only a block reference keeps them.
// The reference names versions but not their lengths, so the other replicas have to list the
// blocks.
#pragma once

#include <string>

#include "store/block/block_service.h"
#include "store/register/registers.h"
#include "store/sync/named_blocks.h"

namespace covey {

// The blocks of those referenced versions of which this node has none. The services outlive the
// task. Errors: kUnavailable (no other replica answers), kCorrupt, kIo.
Task<Result<NamedBlocks::Some>> missed_referenced_blocks(Clock& clock, const Topology& topology,
                                                         BlockService& blocks,
                                                         RegisterKey reference);

}  // namespace covey
