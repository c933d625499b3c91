// KeyWriter: carries out the plans for keys. A write that fails may still take effect, long after
// the old store has lost that version. So the ledger has each write before it is sent, and whoever
// finds one there overwrites its place first (docs/internals/adr/0019-migration.md).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "features/import/core/key_plan.h"
#include "features/import/core/term.h"

namespace covey {

struct KeyWork {
  OldKey there;
  std::vector<KeyStep> steps;
  // Why a version of the key has not come. The other versions have.
  std::optional<Error> failed;
};

class KeyWriter {
 public:
  explicit KeyWriter(const ImportTerm& term) : term_(term) {}

  // `work` outlives the task. Errors: those of the stores; then some steps are not done.
  // REQUIRES: the ledger has no intents.
  Task<Status> write(OpenBucket bucket, std::vector<KeyWork>& work);
  // Removes whatever the ledger's intents may have written, and the intents. `bucket` is theirs.
  // The caller has to look at their keys again.
  Task<Status> clear_doubts(OpenBucket bucket);

  // The far versions that it has added since it was made.
  const rows::ImportCount& far_added() const { return far_added_; }

 private:
  // Some steps of one key, which go into one batch.
  struct Run {
    KeyWork* work = nullptr;
    size_t begin = 0, end = 0;
  };
  struct Batch {
    OpenBucket bucket;
    std::vector<Run> runs;
    std::vector<rows::ImportState::Intent> doubts;
    uint64_t bytes = 0;  // that were read from the old store
  };
  Task<Status> write_batch(Batch batch);
  Task<Status> write_run(Batch& batch, Run run);
  // nullopt: nothing is to be written.
  Task<Result<std::optional<OldObject>>> read_version(Batch& batch, KeyWork& work,
                                                      const KeyStep& step);

  const ImportTerm& term_;
  rows::ImportCount far_added_;
};

}  // namespace covey
