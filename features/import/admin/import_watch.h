// ImportWatch: keeps how far the import was when this node last asked, for `covey status`, the
// problems and /metrics.
#pragma once

#include "admin/health_watch.h"
#include "features/import/admin/import_health.h"

namespace covey {

class ImportWatch {
 public:
  // Everything outlives it.
  ImportWatch(const Clock& clock, Imports& imports, const HealthWatch& health)
      : clock_(clock), imports_(imports), health_(health) {}

  // Asks nobody while there is no import. After an error the figures stay as they were.
  Task<Status> look(TimePoint deadline) {
    if (!imports_.current()) co_return Status();
    Result<ImportStatus> now = co_await imports_.status(deadline);
    if (!now && !now.is(ErrorCode::kNotFound)) co_return tl::unexpected(now.error());
    // Of two looks at once, the earlier one may end later.
    if (now && (now->state.id() != state_.id() || now->state.serial() >= state_.serial()))
      state_ = std::move(now->state);
    co_return Status();
  }

  ImportFigures figures() const {
    ImportFigures figures{imports_.current(), {}, health_.room_bytes(), clock_.wall_now()};
    if (figures.import && figures.import->id() == state_.id()) figures.state = state_;
    return figures;
  }

 private:
  const Clock& clock_;
  Imports& imports_;
  const HealthWatch& health_;
  rows::ImportState state_;
};

}  // namespace covey
