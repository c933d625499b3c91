#include "store/block/arrivals.h"

#include <algorithm>

namespace covey {
namespace {

constexpr size_t kExpectedMax = 4096;

}  // namespace

Arrivals::Arrivals(Clock& clock) : clock_(clock), fetches_(clock) {}

Task<std::optional<Arrivals::Turn>> Arrivals::take_turn(BlockKey key, TimePoint deadline) {
  std::optional<Turn> turn = co_await fetches_.take(key, deadline);
  for (auto sent = expected_.find(key); turn && sent != expected_.end();
       sent = expected_.find(key)) {
    if (sent->second.until <= clock_.now()) {
      expected_.erase(sent);
      break;
    }
    if (deadline <= clock_.now()) co_return std::nullopt;
    came_.reset();
    (void)co_await came_.wait_until(clock_, std::min(deadline, sent->second.until));
  }
  co_return turn;
}

Status Arrivals::expect(const BlockKey& key, const NodeId& from) {
  const TimePoint now = clock_.now();
  auto sent = expected_.find(key);
  const bool coming = sent != expected_.end() && sent->second.until > now;
  if (coming && sent->second.from == from) {
    sent->second.offered = true;
    return {};
  }
  const std::optional<TimePoint> fetched = fetches_.taken_since(key);
  if (coming || (fetched && now - *fetched < kExpectedWithin))
    return fail(ErrorCode::kConflict, "the block is already being transferred from another node");
  progress(key, from);
  if (sent = expected_.find(key); sent != expected_.end()) sent->second.offered = true;
  return {};
}

bool Arrivals::was_offered(const BlockKey& key) const {
  const auto sent = expected_.find(key);
  return sent != expected_.end() && sent->second.offered;
}

void Arrivals::progress(const BlockKey& key, const NodeId& from) {
  const TimePoint now = clock_.now();
  if (expected_.size() >= kExpectedMax)
    std::erase_if(expected_, [now](const auto& one) { return one.second.until <= now; });
  const Expected renewed{from, now + kExpectedWithin, was_offered(key)};
  if (expected_.size() < kExpectedMax) expected_[key] = renewed;
}

Task<void> Arrivals::await(BlockKey key, TimePoint deadline) {
  const std::shared_ptr<Event> came =
      awaited_.try_emplace(key, std::make_shared<Event>()).first->second;
  (void)co_await came->wait_until(clock_, deadline);
  if (came.use_count() == 2) awaited_.erase(key);  // nobody else waits
}

void Arrivals::stored(const BlockKey& key) {
  if (const auto awaited = awaited_.find(key); awaited != awaited_.end()) awaited->second->set();
  if (expected_.erase(key) > 0) came_.set();
}

}  // namespace covey
