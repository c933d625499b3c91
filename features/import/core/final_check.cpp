#include "features/import/core/final_check.h"

#include <fmt/core.h>

namespace covey {

// Without a way back, the old store keeps what clients delete here, and such a delete leaves no
// trace. But then the old store does not change either. So versions that are missing here were
// deleted by clients if it has no more versions than the import has brought.
Task<Status> FinalCheck::step(CheckedImport import) {
  import.depth = ImportCheck::Depth::kListings;
  CO_TRY(ImportCheck page, co_await check_import(import, cursor_));
  const rows::ImportState& state = import.status.state;
  old_versions_ += page.old_versions;
  const bool all_came = import.status.import->no_way_back() && state.failed() == 0 &&
                        old_versions_ <= state.names().versions();
  for (ImportCheck::Difference& one : page.differences) {
    const bool is_graver = one.risk > (obstacle_ ? obstacle_->risk : ImportCheck::Risk::kNone);
    if (is_graver) obstacle_ = std::move(one);
  }
  const bool refused = obstacle_ && (obstacle_->risk == ImportCheck::Risk::kLoss || !all_came);
  cursor_ = std::move(page.next);
  done_ = refused || cursor_.empty();
  if (done_ && !refused) obstacle_.reset();
  co_return Status();
}

std::string FinalCheck::refusal() const {
  if (!obstacle_) return {};
  return fmt::format(
      "the source store may contain data that is missing from this cluster ({}/{}: {}). Run `covey "
      "import check` to list all differences. Copy those objects to this cluster with an S3 client "
      "or delete them from the source store, then run `covey import finish` again. Use --force to "
      "finish without them",
      obstacle_->bucket, obstacle_->key, obstacle_->what);
}

}  // namespace covey
