#include "features/import/core/pacer.h"

#include "features/replication/core/link_table.h"

namespace covey {
namespace {

constexpr size_t kGentleKeys = 4, kFastKeys = 32, kGentleBodies = 2, kFastBodies = 8;

}  // namespace

void ImportPacer::follow(const rows::ImportRow& import) {
  const rows::LinkRow& old = import.old();
  resting_ = old.paused(), fast_ = import.fast();
  if (!resting_ && old.from_minute() != old.until_minute()) {
    const WallTime now = clock_.wall_now();
    resting_ = !within_hours(
        old, settings_.minute_of_day ? settings_.minute_of_day(now) : local_minute(now));
  }
  budget.limits.bytes_per_second = old.bytes_per_second();
  budget.set_open(!resting_ && !scope_.stop_requested());
}

size_t ImportPacer::keys_at_once() const { return fast_ || urgent ? kFastKeys : kGentleKeys; }

size_t ImportPacer::bodies_at_once() const { return fast_ ? kFastBodies : kGentleBodies; }

Task<void> ImportPacer::rest(TimePoint began, uint64_t bytes) {
  if (urgent) co_return;
  const Duration worked = clock_.now() - began;
  if (bytes > 0) (void)co_await budget.take(bytes);  // the caller sees that the import rests
  if (!fast_) (void)co_await budget.rest_after(worked);
}

}  // namespace covey
