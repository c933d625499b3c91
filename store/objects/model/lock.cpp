#include "store/objects/model/lock.h"

#include <fmt/core.h>

#include <charconv>
#include <chrono>

#include "proto/rows.pb.h"
#include "store/objects/model/refusal.h"

namespace covey {
namespace {

constexpr std::pair<Retention, std::string_view> kModes[] = {
    {Retention::kGovernance, "GOVERNANCE"}, {Retention::kCompliance, "COMPLIANCE"}};
constexpr std::string_view kEnabled = "Enabled";
constexpr std::string_view kUntil = "locked until ";  // begins with kLocked
constexpr int kDaysPerYear = 365;
enum Hold : uint32_t { kNeverSaid = 0, kOff = 1, kOn = 2 };

std::unexpected<Error> locked(std::string why, int64_t until_ms = 0) {
  std::string detail(kLocked);
  if (until_ms != 0) detail = std::string(kUntil) + std::to_string(until_ms);
  return fail(ErrorCode::kDenied, std::move(why), std::move(detail));
}

bool over(const rows::LockMessage& lock, const LockPass& pass) {
  return lock.mode() == 0 || lock.until_ms() <= pass.passed_ms;
}

bool known(const rows::LockMessage& lock) {
  return lock.mode() <= static_cast<uint32_t>(Retention::kCompliance) && lock.hold() <= kOn;
}

}  // namespace

std::string_view retention_name(Retention mode) {
  for (auto& [one, name] : kModes)
    if (one == mode) return name;
  return {};
}

std::optional<Retention> retention_named(std::string_view name) {
  for (auto& [one, known] : kModes)
    if (known == name) return one;
  return std::nullopt;
}

rows::LockMessage to_message(const ObjectLock& lock) {
  rows::LockMessage message;
  message.set_mode(static_cast<uint32_t>(lock.mode));
  if (lock.mode != Retention::kNone) message.set_until_ms(lock.until.ms);
  if (lock.legal_hold) message.set_hold(*lock.legal_hold ? kOn : kOff);
  return message;
}

ObjectLock from_message(const rows::LockMessage& message) {
  if (!known(message)) return {Retention::kCompliance, {INT64_MAX}, true};
  ObjectLock lock;
  lock.mode = static_cast<Retention>(message.mode());
  lock.until = {message.until_ms()};
  if (message.hold() != kNeverSaid) lock.legal_hold = message.hold() == kOn;
  return lock;
}

Duration BucketLock::period() const {
  return std::chrono::hours(24) *
         (static_cast<int64_t>(days) + kDaysPerYear * static_cast<int64_t>(years));
}

std::string to_string(const BucketLock& lock) {
  if (!lock.enabled) return {};
  if (lock.mode == Retention::kNone) return std::string(kEnabled);
  return fmt::format("{} {} {} {}", kEnabled, retention_name(lock.mode),
                     lock.years > 0 ? lock.years : lock.days, lock.years > 0 ? "years" : "days");
}

BucketLock parse_bucket_lock(std::string_view kept) {
  if (kept.empty()) return {};
  BucketLock lock{.enabled = true};
  if (kept == kEnabled) return lock;
  const BucketLock unreadable{true, Retention::kGovernance, 0, 1};
  if (!kept.starts_with(kEnabled) || kept.size() <= kEnabled.size() + 1) return unreadable;
  kept.remove_prefix(kEnabled.size() + 1);
  auto mode = retention_named(kept.substr(0, kept.find(' ')));
  if (!mode) return unreadable;
  lock.mode = *mode;
  kept.remove_prefix(std::min(kept.size(), retention_name(*mode).size() + 1));
  uint32_t count = 0;
  auto [rest, error] = std::from_chars(kept.data(), kept.data() + kept.size(), count);
  const std::string_view unit(rest, static_cast<size_t>(kept.data() + kept.size() - rest));
  if (error != std::errc() || count == 0 || (unit != " days" && unit != " years"))
    return unreadable;
  (unit == " days" ? lock.days : lock.years) = count;
  return lock;
}

Status may_remove(const rows::LockMessage& lock, const LockPass& pass) {
  if (!known(lock)) return locked("cannot read the version's lock settings");
  if (lock.hold() == kOn) return locked("the version is under a legal hold");
  if (over(lock, pass)) return {};
  const bool governed = lock.mode() == static_cast<uint32_t>(Retention::kGovernance);
  if (governed && pass.bypass) return {};
  return locked("the version's retention period has not expired", lock.until_ms());
}

Status may_retain(const rows::LockMessage& lock, const rows::LockMessage& next,
                  const LockPass& pass) {
  if (!known(lock)) return locked("cannot read the version's lock settings");
  if (over(lock, pass)) return {};
  if (next.mode() == lock.mode() && next.until_ms() >= lock.until_ms()) return {};
  const bool governed = lock.mode() == static_cast<uint32_t>(Retention::kGovernance);
  if (governed && pass.bypass) return {};
  return locked("the version's retention can only be extended", lock.until_ms());
}

std::optional<WallTime> locked_until(const Error& error) {
  std::string_view text = error.detail;
  if (error.code != ErrorCode::kDenied || !text.starts_with(kUntil)) return std::nullopt;
  text.remove_prefix(kUntil.size());
  WallTime until;
  auto [rest, wrong] = std::from_chars(text.data(), text.data() + text.size(), until.ms);
  return wrong == std::errc() ? std::optional(until) : std::nullopt;
}

}  // namespace covey
