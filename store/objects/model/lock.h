// Object lock: how long a version may neither be removed nor changed. The rules alone, without
// clocks: whoever asks says up to when time has passed for certain (locks.cpp).
// Source: AWS, "Locking objects with Object Lock", S3 user guide.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/async/clock.h"
#include "base/core/result.h"

namespace covey {

namespace rows {
class LockMessage;
}

enum class Retention : uint8_t { kNone = 0, kGovernance = 1, kCompliance = 2 };
std::string_view retention_name(Retention mode);  // as AWS writes it
std::optional<Retention> retention_named(std::string_view name);

// Of one version.
struct ObjectLock {
  Retention mode = Retention::kNone;
  WallTime until;                  // of a mode
  std::optional<bool> legal_hold;  // nullopt: never said
  bool empty() const { return mode == Retention::kNone && !legal_hold; }
};
rows::LockMessage to_message(const ObjectLock& lock);
// What a row has that nobody can read is locked for ever.
ObjectLock from_message(const rows::LockMessage& message);

// Of a bucket. Kept as "Enabled", with " GOVERNANCE 30 days" behind it where new versions get that.
struct BucketLock {
  bool enabled = false;
  Retention mode = Retention::kNone;
  uint32_t days = 0, years = 0;  // one of them
  Duration period() const;
};
std::string to_string(const BucketLock& lock);
// Empty: none. What cannot be read is enabled, and locks new versions for a year.
BucketLock parse_bucket_lock(std::string_view kept);

// The circumstances under which a locked version is to be removed or changed.
struct LockPass {
  int64_t passed_ms = 0;  // up to then time has passed for certain
  bool bypass = false;    // the sender may ignore locks in governance mode
};
// Errors: kDenied; it tells locked_until() whether a later time may change the answer.
Status may_remove(const rows::LockMessage& lock, const LockPass& pass);
// Another retention in place of the one that stands.
Status may_retain(const rows::LockMessage& lock, const rows::LockMessage& next,
                  const LockPass& pass);
std::optional<WallTime> locked_until(const Error& error);

}  // namespace covey
