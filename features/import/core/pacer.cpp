#include "features/import/core/pacer.h"

#include <algorithm>

#include "features/replication/core/link_table.h"

namespace covey {
namespace {

// A gentle import works for a quarter of the time (docs/reference/performance.md).
constexpr int kRestsPerWork = 3;
constexpr Duration kImportRestMax = std::chrono::seconds(2);
constexpr Duration kStreamWorksFor = std::chrono::milliseconds(20);
constexpr size_t kGentleKeys = 4, kFastKeys = 32, kGentleBodies = 2, kFastBodies = 8;

struct SharedWork {
  size_t next = 0, count = 0;
  std::function<Task<Status>(size_t)> work;
  Status outcome;
};

Task<void> do_shared_work(Loop& loop, SharedWork& shared) {
  while (shared.next < shared.count && shared.outcome) {
    Status done = co_await shared.work(shared.next++);
    if (!done && shared.outcome) shared.outcome = std::move(done);
    co_await loop.yield();
  }
}

}  // namespace

Task<Status> for_each_at_once(Loop& loop, size_t count, size_t at_once,
                              std::function<Task<Status>(size_t)> work) {
  SharedWork shared{0, count, std::move(work), {}};
  Scope workers;
  for (size_t i = 0; i < std::min(count, at_once); ++i) workers.spawn(do_shared_work(loop, shared));
  co_await workers.join();
  co_return std::move(shared.outcome);
}

class ImportPacer::RestingStream final : public BodyReader {
 public:
  RestingStream(ImportPacer& pacer, std::unique_ptr<BodyReader> stream,
                std::function<void(size_t)> count, TimePoint& worked_from)
      : pacer_(pacer),
        stream_(std::move(stream)),
        count_(std::move(count)),
        worked_from_(worked_from) {}

  Task<Result<Blob>> next() override {
    Clock& clock = pacer_.runtime_.clock;
    if (clock.now() - worked_from_ > kStreamWorksFor) {
      co_await pacer_.rest(worked_from_);
      worked_from_ = clock.now();
    }
    CO_TRY(Blob piece, co_await stream_->next());
    const TimePoint before = clock.now();
    CO_TRY_STATUS(co_await pacer_.throttle_.pace(piece.size()));
    worked_from_ = worked_from_ + (clock.now() - before);  // waiting is no work
    count_(piece.size());
    co_return piece;
  }

 private:
  ImportPacer& pacer_;
  const std::unique_ptr<BodyReader> stream_;
  const std::function<void(size_t)> count_;
  TimePoint& worked_from_;
};

void ImportPacer::follow(const rows::ImportRow& import) {
  const rows::LinkRow& old = import.old();
  resting_ = old.paused(), fast_ = import.fast();
  if (!resting_ && old.from_minute() != old.until_minute()) {
    const WallTime now = runtime_.clock.wall_now();
    resting_ = !within_hours(
        old, settings_.minute_of_day ? settings_.minute_of_day(now) : local_minute(now));
  }
  throttle_.set_rate(old.bytes_per_second());
  throttle_.set_open(!resting_ && !scope_.stop_requested());
}

size_t ImportPacer::keys_at_once() const { return fast_ || urgent ? kFastKeys : kGentleKeys; }

size_t ImportPacer::bodies_at_once() const { return fast_ ? kFastBodies : kGentleBodies; }

Task<void> ImportPacer::rest(TimePoint began, uint64_t bytes) {
  if (urgent) co_return;
  Clock& clock = runtime_.clock;
  const TimePoint until =
      clock.after(std::min((clock.now() - began) * kRestsPerWork, kImportRestMax));
  if (bytes > 0) (void)co_await throttle_.pace(bytes);  // the caller sees that the import rests
  if (!fast_ && clock.now() < until) co_await scope_.sleep(clock, until - clock.now());
}

std::unique_ptr<BodyReader> ImportPacer::paced(std::unique_ptr<BodyReader> stream,
                                               std::function<void(size_t)> count,
                                               TimePoint& worked_from) {
  return std::make_unique<RestingStream>(*this, std::move(stream), std::move(count), worked_from);
}

}  // namespace covey
