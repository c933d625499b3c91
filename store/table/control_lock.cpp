#include "store/table/control_lock.h"

#include <algorithm>

namespace covey {
namespace {

constexpr const char* kClaimsTable = "lock-claims";
constexpr const char* kClaimed = "claimed";
constexpr Duration kClaimPause = std::chrono::milliseconds(20);
constexpr Duration kWithdrawTimeout = std::chrono::seconds(1);  // missed pushes are repeated

tl::unexpected<Error> lock_is_busy() {
  return fail(ErrorCode::kOverloaded, "another change is in progress; try again in 30 seconds");
}

}  // namespace

ControlLock::ControlLock(Runtime runtime, Scope& scope, ControlTables& tables, const NodeId& self)
    : runtime_(runtime),
      scope_(scope),
      tables_(tables),
      self_(self.hex()),
      started_(runtime.clock.now()) {
  tables_.on_change(kClaimsTable, [this](std::string_view node) {
    received_[std::string(node)] = runtime_.clock.now();
  });
}

bool ControlLock::has_expired(const std::string& node) const {
  const auto received = received_.find(node);
  const TimePoint since = received == received_.end() ? started_ : received->second;
  return runtime_.clock.now() - since >= kClaimLifetime;
}

bool ControlLock::has_rival() const {
  return std::ranges::any_of(tables_.list(kClaimsTable), [this](const auto& claim) {
    return claim.first != self_ && claim.second == kClaimed && !has_expired(claim.first);
  });
}

Task<Status> ControlLock::try_claim(TimePoint deadline) {
  CO_TRY_STATUS(co_await tables_.put(kClaimsTable, self_, kClaimed, deadline));
  CO_TRY_STATUS(co_await tables_.confirm(deadline));
  if (has_rival()) co_return lock_is_busy();
  // The last holder may have written and withdrawn after that comparison began.
  CO_TRY_STATUS(co_await tables_.confirm(deadline));
  if (runtime_.clock.now() >= deadline) co_return fail(ErrorCode::kUnavailable);
  co_return Status();
}

Task<Status> ControlLock::acquire(TimePoint deadline) {
  Clock& clock = runtime_.clock;
  deadline = std::min(deadline, clock.after(kWaitMax));
  while (clock.now() < deadline) {
    const TimePoint began = clock.now();
    if (!is_claiming_ && !has_rival()) {
      is_claiming_ = true;
      Status claimed = co_await try_claim(deadline);
      if (claimed) co_return claimed;
      release();
      if (claimed.is(ErrorCode::kUnavailable))
        co_return fail(claimed.code(), "too few nodes answered in time; try again");
      if (!claimed.is(ErrorCode::kOverloaded)) co_return claimed;
    }
    // Rivals have both withdrawn, and must not try again at the same moment.
    const Duration longest = kClaimPause + 2 * (clock.now() - began);
    const Duration pause(runtime_.rng.below(static_cast<uint64_t>(longest.count())));
    co_await clock.sleep(std::min(pause, deadline - clock.now()));
  }
  co_return lock_is_busy();
}

void ControlLock::release() {
  is_claiming_ = false;
  // A scope that is stopping may already have been joined.
  if (!scope_.stop_requested()) scope_.spawn(withdraw());
}

Task<void> ControlLock::clean_up() {
  for (const auto& claim : tables_.list(kClaimsTable)) {
    const std::string& node = claim.first;
    const bool is_abandoned = node == self_ ? !is_claiming_ : has_expired(node);
    if (!is_abandoned || tables_.get(kClaimsTable, node) != kClaimed) continue;
    // Unlike a removal, this loses against a new claim of that node.
    (void)co_await tables_.rewrite(kClaimsTable, node, "", runtime_.clock.after(kWithdrawTimeout));
  }
}

Task<void> ControlLock::withdraw() {
  (void)co_await tables_.remove(kClaimsTable, self_, runtime_.clock.after(kWithdrawTimeout));
}

}  // namespace covey
