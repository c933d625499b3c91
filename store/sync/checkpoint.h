// Checkpoint: keeps this node's cursors in the journal, and says when the next start may rely on
// them and on the block counts. That start scans no index and compares only what has changed,
// whether this process stops or crashes (docs/internals/adr/0034-change-log.md).
//
// Loop thread only.
#pragma once

#include <map>
#include <string>

#include "store/sync/changed_blocks.h"

namespace covey {

class Checkpoint {
 public:
  struct Deps {  // everything outlives the checkpoint
    Kv& kv;
    const Topology& topology;
    SegmentStore& segments;
    LogCursors& cursors;
    BlockChecks& checks;
    const ChangedBlocks& changed_blocks;
  };
  explicit Checkpoint(Deps deps) : deps_(deps) {}

  // Takes over what the previous process knew if the segments matched its checkpoint, and discards
  // the change logs otherwise. REQUIRES: the segments were just opened. Errors: kCorrupt, kIo.
  Task<Status> restore();
  // Writes what has changed; durable when it completes. REQUIRES: there is a layout. Errors:
  // kUnavailable (the next start would check everything), those of Kv.
  Task<Status> save();

 private:
  Status read_cursors(bool adopts);
  Status write_cursors();
  Status write_if_sound();

  Deps deps_;
  std::map<PartitionId, std::string> rows_;  // as they are stored
};

}  // namespace covey
