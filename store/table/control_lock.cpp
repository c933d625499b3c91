#include "store/table/control_lock.h"

#include <fmt/format.h>
#include <xxhash.h>

#include <algorithm>

namespace covey {
namespace {

constexpr size_t kNodeClaimsMax = 256;  // further requests wait
constexpr Duration kClaimPause = std::chrono::milliseconds(20);
constexpr Duration kWithdrawTimeout = std::chrono::seconds(1);  // missed pushes are repeated

std::unexpected<Error> lock_is_busy() {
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

std::string ControlLock::name_of(std::string_view table, std::string_view key) {
  const uint64_t seed = XXH3_64bits(table.data(), table.size());
  return fmt::format("{:016x}", XXH3_64bits_withSeed(key.data(), key.size(), seed));
}

bool ControlLock::has_expired(const std::string& node) const {
  const auto received = received_.find(node);
  const TimePoint since = received == received_.end() ? started_ : received->second;
  return runtime_.clock.now() - since >= kClaimLifetime;
}

bool ControlLock::has_rival(const std::string& name) const {
  return std::ranges::any_of(tables_.list(kClaimsTable), [&](const auto& row) {
    return row.first != self_ && row.second.find(name) != std::string::npos &&
           !has_expired(row.first);
  });
}

Task<Status> ControlLock::publish_claims(TimePoint deadline) {
  std::string names;
  for (const std::string& name : claims_) names += name + ' ';
  // put() stamps the row before it suspends, so the newest row has every current claim.
  Status done = co_await tables_.put(kClaimsTable, self_, std::move(names), deadline);
  if (!done.is(ErrorCode::kUnavailable)) co_return done;
  co_return fail(done.code(), "too few nodes responded in time; try again");
}

Task<Status> ControlLock::try_claim(std::string name, TimePoint deadline) {
  CO_TRY_STATUS(co_await publish_claims(deadline));
  CO_TRY_STATUS(co_await tables_.confirm(deadline));
  if (has_rival(name)) co_return lock_is_busy();
  // The last holder may have written and withdrawn after that comparison began.
  CO_TRY_STATUS(co_await tables_.confirm(deadline));
  if (runtime_.clock.now() >= deadline)
    co_return fail(ErrorCode::kUnavailable, "too few nodes responded in time; try again");
  co_return Status();
}

Task<Status> ControlLock::acquire(std::string name, TimePoint deadline) {
  Clock& clock = runtime_.clock;
  deadline = std::min(deadline, clock.after(kWaitMax));
  while (clock.now() < deadline) {
    const TimePoint began = clock.now();
    if (claims_.size() < kNodeClaimsMax && !claims_.contains(name) && !has_rival(name)) {
      claims_.insert(name);
      Status claimed = co_await try_claim(name, deadline);
      if (claimed) co_return claimed;
      release(name);
      if (!claimed.is(ErrorCode::kOverloaded)) co_return claimed;
    }
    // Rivals have both withdrawn, and must not try again at the same moment.
    const Duration longest = kClaimPause + 2 * (clock.now() - began);
    const Duration pause(runtime_.rng.below(static_cast<uint64_t>(longest.count())));
    co_await clock.sleep(std::min(pause, deadline - clock.now()));
  }
  co_return lock_is_busy();
}

void ControlLock::release(const std::string& name) {
  claims_.erase(name);
  // A scope that is stopping may already have been joined.
  if (!scope_.stop_requested()) scope_.spawn(withdraw());
}

Task<void> ControlLock::clean_up() {
  for (const auto& claim : tables_.list(kClaimsTable)) {
    const std::string& node = claim.first;
    const bool is_abandoned = node == self_ ? claims_.empty() : has_expired(node);
    if (!is_abandoned || tables_.get(kClaimsTable, node).value_or("").empty()) continue;
    // Unlike a removal, this loses against a new claim of that node.
    (void)co_await tables_.rewrite(kClaimsTable, node, "", runtime_.clock.after(kWithdrawTimeout));
  }
}

Task<void> ControlLock::withdraw() {
  ++withdrawals_;
  (void)co_await publish_claims(runtime_.clock.after(kWithdrawTimeout));
  --withdrawals_;
}

}  // namespace covey
