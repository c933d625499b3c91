#include "store/sync/block_fetcher.h"

#include <algorithm>

namespace covey {
namespace {

// On their way here at once, of all partitions: 1 MiB blocks twice in memory each. Measured with
// three nodes on two cores: two bring 90 % of what four do, three all of it; what waits beyond,
// requests wait behind.
constexpr size_t kFetchesMax = 3;
constexpr size_t kHeldMax = kFetchesMax + 1;  // with those that are being written
constexpr Duration kFetchTimeout = std::chrono::seconds(20);
constexpr int kBusyRetries = 6;
constexpr Duration kBusyPause = std::chrono::milliseconds(250);

}  // namespace

BlockFetcher::BlockFetcher(Clock& clock, BlockTransfer& transfer)
    : clock_(clock), transfer_(transfer), pace_(kFetchesMax) {}

void BlockFetcher::arrived(size_t slots, Duration took) {
  pace_.finished(took);
  on_wire_ -= slots;
  freed_.set();
}

void BlockFetcher::release(size_t slots) {
  held_ -= slots;
  freed_.set();
}

void BlockFetcher::cancel(size_t slots) {
  on_wire_ -= slots;
  release(slots);
}

// Who sends least at the moment. A source that alone fills this node's link fills its own as well,
// and what its clients and the other nodes wait for queues there behind blocks; several at once
// meet at this node's link, and theirs stay free.
NodeId BlockFetcher::idlest(const std::vector<NodeId>& sources) const {
  auto load = [this](const NodeId& node) {
    auto found = sending_.find(node);
    return found == sending_.end() ? 0 : found->second;
  };
  return *std::min_element(sources.begin(), sources.end(),
                           [&](const NodeId& a, const NodeId& b) { return load(a) < load(b); });
}

Task<void> BlockFetcher::reserve(BlockKey key, size_t slots) {
  while (held_ >= kHeldMax * kSlotsPerBlock || on_wire_ >= pace_.window() * kSlotsPerBlock) {
    freed_.reset();
    co_await freed_.wait();
    transfer_.arrivals().fetch_goes_on(key);
  }
  held_ += slots, on_wire_ += slots;
  (void)co_await budget_.rest_after(pace_.pause() * static_cast<int64_t>(slots) /
                                    int64_t{kSlotsPerBlock});
}

Task<Result<FetchedBlock>> BlockFetcher::copy_from(NodeId node, BlockKey key, TimePoint deadline) {
  ++sending_[node];
  Result<FetchedBlock> copy = fail(ErrorCode::kOverloaded);
  for (int tries = 0; tries < kBusyRetries; ++tries) {
    TimePoint until = std::min(deadline, clock_.after(kFetchTimeout));
    copy = co_await transfer_.fetch(node, key, until);
    if (!copy.is(ErrorCode::kOverloaded)) break;
    co_await clock_.sleep(kBusyPause);
  }
  if (--sending_[node] == 0) sending_.erase(node);
  co_return copy;
}

Task<Status> BlockFetcher::keep(FetchedBlock copy) {
  Status kept;
  for (int tries = 0; tries < kBusyRetries; ++tries) {
    kept = co_await transfer_.keep(copy);
    if (!kept.is(ErrorCode::kOverloaded)) break;
    co_await clock_.sleep(kBusyPause);
  }
  co_return kept;
}

}  // namespace covey
