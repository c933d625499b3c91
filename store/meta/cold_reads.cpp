#include "store/meta/cold_reads.h"

#include <algorithm>
#include <utility>

namespace covey {
namespace {

// With little memory, the first rows may be evicted before the last ones are read.
constexpr int kColdRoundsMax = 1024;
// A long list would keep its turn from requests.
constexpr size_t kColdRowsPerRound = 32;

}  // namespace

std::vector<ColdRow> ColdReads::missed_by(const std::function<void()>& look_ups) {
  std::vector<ColdRow> cold;
  // A page that was evicted a moment ago would now block the loop for the rest of the stall.
  if (options_.waits && options_.waits->now().any > Duration(0)) target_.forget_warm_rows();
  target_.note_cold_rows(&cold, clock_.now());
  look_ups();
  target_.note_cold_rows(nullptr, {});
  return cold;
}

Task<bool> ColdReads::load(std::function<void()> look_ups, TimePoint deadline) {
  for (int round = 0; round < kColdRoundsMax; ++round) {
    std::vector<ColdRow> cold = missed_by(look_ups);
    if (cold.empty()) co_return true;
    if (cold.size() > kColdRowsPerRound) cold.resize(kColdRowsPerRound);
    const TimePoint until = std::min(deadline, clock_.after(kDiskPatience));
    Result<MemoryLease> turn = co_await turns_.acquire(1, until);
    const auto done = std::make_shared<Event>();
    if (turn) {
      scope_.spawn(read(std::move(cold), std::move(*turn), done));
      (void)co_await done->wait_until(clock_, until);
    }
    if (!done->is_set() && until == deadline) co_return false;
  }
  look_ups();
  co_return true;
}

Task<void> ColdReads::read(std::vector<ColdRow> rows, MemoryLease turn,
                           std::shared_ptr<Event> done) {
  for (ColdRow& row : rows) {
    const DiskWaits::Timer timer(options_.waits, options_.dir, DiskWaits::Kind::kRead);
    co_await target_.load(std::move(row));
  }
  turn = MemoryLease();
  done->set();
}

}  // namespace covey
