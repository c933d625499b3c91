#include "features/replication/core/throttle.h"

#include <algorithm>

#include "base/core/limits.h"

namespace covey {
namespace {

constexpr uint64_t kWindowMin = 256 * kKiB, kWindowMax = 8 * kMiB;
constexpr Duration kQuickRequest = std::chrono::seconds(1), kSlowRequest = std::chrono::seconds(2);
constexpr size_t kPacedBytes = 16 * kKiB;

class PacedReader final : public BodyReader {
 public:
  PacedReader(WorkBudget& budget, std::unique_ptr<BodyReader> body)
      : budget_(budget), body_(std::move(body)) {}

  Task<Result<Blob>> next() override {
    if (rest_.empty()) {
      CO_TRY(rest_, co_await body_->next());
    }
    if (rest_.empty()) co_return Blob();
    const size_t bytes =
        budget_.limits.bytes_per_second == 0 ? rest_.size() : std::min(rest_.size(), kPacedBytes);
    CO_TRY_STATUS(co_await budget_.take(bytes));
    Blob piece = rest_.slice(0, bytes);
    rest_ = bytes == rest_.size() ? Blob() : rest_.slice(bytes, rest_.size() - bytes);
    co_return piece;
  }

 private:
  WorkBudget& budget_;
  std::unique_ptr<BodyReader> body_;
  Blob rest_;
};

}  // namespace

Throttle::Turn::Turn(Throttle& throttle, uint64_t bytes)
    : throttle_(throttle), bytes_(bytes), began_(throttle.runtime_.clock.now()) {
  throttle_.under_way_ += bytes_;
}

Throttle::Turn::~Turn() {
  throttle_.under_way_ -= bytes_;
  throttle_.notify();
}

void Throttle::Turn::done() {
  const Duration took = throttle_.runtime_.clock.now() - began_;
  uint64_t& window = throttle_.window_;
  const bool full = throttle_.next_ticket_ != throttle_.serving_;
  if (took < kQuickRequest && full) window = std::min(window + bytes_ / 2, kWindowMax);
  if (took > kSlowRequest) window = std::max(window - std::min(window, bytes_ / 2), kWindowMin);
}

void Throttle::notify() { std::exchange(changed_, std::make_shared<Event>())->set(); }

Task<Result<std::unique_ptr<Throttle::Turn>>> Throttle::turn(uint64_t bytes) {
  const uint64_t ticket = next_ticket_++;
  while (ticket != serving_ ||
         (budget_.is_open() && under_way_ > 0 && under_way_ + bytes > window_)) {
    const std::shared_ptr<Event> changed = changed_;
    co_await changed->wait();
    co_await runtime_.loop.yield();  // who woke it may be in the middle of something
  }
  ++serving_;
  std::unique_ptr<Turn> turn;
  if (budget_.is_open()) turn = std::make_unique<Turn>(*this, bytes);
  notify();
  if (!turn) co_return fail(ErrorCode::kCancelled, "the replication link is not active");
  co_return turn;
}

std::unique_ptr<BodyReader> Throttle::paced(std::unique_ptr<BodyReader> body) {
  return std::make_unique<PacedReader>(budget_, std::move(body));
}

void Throttle::set_open(bool open) {
  if (open == budget_.is_open()) return;
  budget_.set_open(open);
  notify();
}

}  // namespace covey
