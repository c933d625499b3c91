// Lifecycle: the rules of a bucket by which objects, their past versions and unfinished uploads go
// by themselves. Kept among the bucket's settings; expirer.h does what they say. Source: AWS,
// PutBucketLifecycleConfiguration, and "Lifecycle configuration elements" in the user guide.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/async/clock.h"

namespace covey {

// Which objects a rule is for: those that fit all of it.
struct LifecycleFilter {
  enum class Form : uint8_t { kPrefix, kFilter, kAnd };  // how it was written, and is shown again
  Form form = Form::kFilter;
  std::optional<std::string> prefix;
  std::vector<std::pair<std::string, std::string>> tags;
  std::optional<uint64_t> larger_than, smaller_than;  // bytes
};

// To another storage class: after so many days or from a date on, one of them.
struct LifecycleTransition {
  std::string storage_class;
  std::optional<uint32_t> days;
  std::optional<WallTime> date;
  uint32_t keep = 0;  // of past versions: so many newer ones stay as they are
};

struct LifecycleRule {
  std::string id;
  bool enabled = false;
  LifecycleFilter filter;
  // Of the current version: as a DELETE without a version. One of these.
  std::optional<uint32_t> expire_days;
  std::optional<WallTime> expire_date;
  std::optional<bool> expire_lone_markers;  // delete markers behind which nothing is left
  // Of past versions: so many days after the next one was made, when `keep_past` newer ones exist.
  std::optional<uint32_t> expire_past_days;
  uint32_t keep_past = 0;
  std::optional<uint32_t> abort_uploads_days;  // after they were begun
  std::vector<LifecycleTransition> transitions, past_transitions;
};

struct Lifecycle {
  std::vector<LifecycleRule> rules;
  std::string minimum_size;  // x-amz-transition-default-minimum-object-size; told, no more
};

// From the stored setting. What cannot be read removes nothing.
Lifecycle load_lifecycle(std::string_view stored);
std::string save_lifecycle(const Lifecycle& lifecycle);

// ---- what the rules say

inline constexpr Duration kWholeDay = std::chrono::hours(24);

// When `days` have passed since then: as AWS counts, at the midnight (UTC) behind that. A day that
// was set to another length is counted as it is.
WallTime after_days(WallTime since, uint32_t days, Duration day = kWholeDay);

// What rules look at in a version of a key. What it refers to is borrowed.
struct VersionFacts {
  std::string_view id;
  bool marker = false;  // a delete marker
  WallTime since;       // when it was made; of a past version: when the next one was
  uint64_t size = 0;
  uint64_t order = 0;  // HeadRow::order
  std::string_view storage_class;
  std::vector<std::pair<std::string_view, std::string_view>> tags;
};

// Reads them from a stored HeadRow and leaves the rest of it alone. False: it does not decode.
bool read_facts(std::string_view head_row, VersionFacts& facts);

struct LifecycleAct {
  enum class Kind : uint8_t {
    kMove,    // to another storage class
    kExpire,  // the current version, as by a DELETE without a version
    kRemove,  // this version, for good
  };
  Kind kind = Kind::kMove;
  std::string_view storage_class;
  const LifecycleRule* rule = nullptr;
};

// Says what is due of one key, version by version, the newest first: a key may have very many.
// Everything outlives it. Pure.
class LifecycleJudge {
 public:
  // `newer`: that of a judge which went through the key's first versions.
  LifecycleJudge(const Lifecycle& lifecycle, std::string_view key, WallTime now,
                 Duration day = kWholeDay, size_t newer = 0)
      : lifecycle_(lifecycle), key_(key), now_(now), day_(day), newer_(newer) {}

  // nullopt: nothing. `alone`: the key has no past versions.
  std::optional<LifecycleAct> current(const VersionFacts& version, bool alone) const;
  std::optional<LifecycleAct> past(const VersionFacts& version);
  // Past versions that were judged, without delete markers.
  size_t newer() const { return newer_; }

 private:
  bool concerns(const LifecycleRule& rule, const VersionFacts& version) const;
  bool passed(WallTime since, const std::optional<uint32_t>& days) const;
  bool expires(const LifecycleRule& rule, const VersionFacts& version) const;
  void move(const LifecycleRule& rule, const std::vector<LifecycleTransition>& transitions,
            const VersionFacts& version, std::optional<LifecycleAct>& act) const;

  const Lifecycle& lifecycle_;
  const std::string_view key_;
  const WallTime now_;
  const Duration day_;
  size_t newer_;
};

// When the object will expire, or a new upload will be aborted, and the first rule that says so.
struct LifecycleDate {
  WallTime at;
  const LifecycleRule* rule = nullptr;
};
std::optional<LifecycleDate> expiry_of(const Lifecycle& lifecycle, std::string_view key,
                                       const VersionFacts& current);
std::optional<LifecycleDate> abort_of(const Lifecycle& lifecycle, std::string_view key,
                                      WallTime begun, Duration day = kWholeDay);

// The prefixes that cover every key that a rule in force may concern, none within another. Empty:
// no rule is in force. `uploads`: of rules for uploads, else of all others.
std::vector<std::string> lifecycle_prefixes(const Lifecycle& lifecycle, bool uploads);

}  // namespace covey
