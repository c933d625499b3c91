// What the rules say: pure functions over one key.
#include "store/objects/model/lifecycle.h"

#include <algorithm>

#include "base/core/codec.h"
#include "proto/rows.pb.h"
#include "store/objects/model/storage_class.h"

namespace covey {
namespace {

constexpr int64_t kWholeDayMs = 24 * 60 * 60 * 1000;

bool fits(const LifecycleFilter& filter, std::string_view key) {
  return !filter.prefix || key.starts_with(*filter.prefix);
}

bool fits(const LifecycleFilter& filter, const VersionFacts& version) {
  // A delete marker has neither tags nor a size: rules that ask for them are not for it.
  if (version.marker) return filter.tags.empty() && !filter.larger_than && !filter.smaller_than;
  if (filter.larger_than && version.size <= *filter.larger_than) return false;
  if (filter.smaller_than && version.size >= *filter.smaller_than) return false;
  return std::all_of(filter.tags.begin(), filter.tags.end(), [&version](const auto& wanted) {
    return std::any_of(version.tags.begin(), version.tags.end(), [&wanted](const auto& tag) {
      return tag.first == wanted.first && tag.second == wanted.second;
    });
  });
}

void keep_earlier(std::optional<LifecycleDate>& first, WallTime at, const LifecycleRule& rule) {
  if (!first || at < first->at) first = LifecycleDate{at, &rule};
}

}  // namespace

WallTime after_days(WallTime since, uint32_t days, Duration day) {
  const int64_t at = since.ms + days * ms_of(day);
  if (day != kWholeDay) return {at};
  return {(at / kWholeDayMs + 1) * kWholeDayMs};
}

// ---- one key

bool LifecycleJudge::concerns(const LifecycleRule& rule, const VersionFacts& version) const {
  return rule.enabled && fits(rule.filter, key_) && fits(rule.filter, version);
}

bool LifecycleJudge::passed(WallTime since, const std::optional<uint32_t>& days) const {
  return days && after_days(since, *days, day_) <= now_;
}

bool LifecycleJudge::expires(const LifecycleRule& rule, const VersionFacts& version) const {
  return passed(version.since, rule.expire_days) || (rule.expire_date && *rule.expire_date <= now_);
}

// Of those whose time has come the coldest one, unless the version is as cold already.
void LifecycleJudge::move(const LifecycleRule& rule,
                          const std::vector<LifecycleTransition>& transitions,
                          const VersionFacts& version, std::optional<LifecycleAct>& act) const {
  for (const LifecycleTransition& to : transitions) {
    const bool due = passed(version.since, to.days) || (to.date && *to.date <= now_);
    const std::string_view from = act ? act->storage_class : version.storage_class;
    if (due && newer_ >= to.keep && is_colder(to.storage_class, from))
      act = {LifecycleAct::Kind::kMove, to.storage_class, &rule};
  }
}

std::optional<LifecycleAct> LifecycleJudge::current(const VersionFacts& version, bool alone) const {
  std::optional<LifecycleAct> act;
  if (version.marker && !alone) return act;
  for (const LifecycleRule& rule : lifecycle_.rules) {
    if (!concerns(rule, version)) continue;
    const bool lone = version.marker && rule.expire_lone_markers.value_or(false);
    if (lone || expires(rule, version))
      return LifecycleAct{
          version.marker ? LifecycleAct::Kind::kRemove : LifecycleAct::Kind::kExpire, {}, &rule};
    if (!version.marker) move(rule, rule.transitions, version, act);
  }
  return act;
}

std::optional<LifecycleAct> LifecycleJudge::past(const VersionFacts& version) {
  std::optional<LifecycleAct> act;
  for (const LifecycleRule& rule : lifecycle_.rules) {
    if (!concerns(rule, version)) continue;
    if (newer_ >= rule.keep_past && passed(version.since, rule.expire_past_days)) {
      act = {LifecycleAct::Kind::kRemove, {}, &rule};
      break;
    }
    if (!version.marker) move(rule, rule.past_transitions, version, act);
  }
  if (!version.marker) ++newer_;
  return act;
}

std::optional<LifecycleDate> expiry_of(const Lifecycle& lifecycle, std::string_view key,
                                       const VersionFacts& current) {
  std::optional<LifecycleDate> first;
  for (const LifecycleRule& rule : lifecycle.rules) {
    if (!rule.enabled || (!rule.expire_days && !rule.expire_date)) continue;
    if (!fits(rule.filter, key) || !fits(rule.filter, current)) continue;
    if (rule.expire_days) keep_earlier(first, after_days(current.since, *rule.expire_days), rule);
    if (rule.expire_date) keep_earlier(first, *rule.expire_date, rule);
  }
  return first;
}

std::optional<LifecycleDate> abort_of(const Lifecycle& lifecycle, std::string_view key,
                                      WallTime begun, Duration day) {
  std::optional<LifecycleDate> first;
  for (const LifecycleRule& rule : lifecycle.rules)
    if (rule.enabled && rule.abort_uploads_days && fits(rule.filter, key))
      keep_earlier(first, after_days(begun, *rule.abort_uploads_days, day), rule);
  return first;
}

std::vector<std::string> lifecycle_prefixes(const Lifecycle& lifecycle, bool uploads) {
  std::vector<std::string> prefixes;
  for (const LifecycleRule& rule : lifecycle.rules) {
    const bool concerns = uploads ? rule.abort_uploads_days.has_value()
                                  : rule.expire_days || rule.expire_date ||
                                        rule.expire_lone_markers.value_or(false) ||
                                        rule.expire_past_days || !rule.transitions.empty() ||
                                        !rule.past_transitions.empty();
    if (rule.enabled && concerns) prefixes.push_back(rule.filter.prefix.value_or(""));
  }
  std::sort(prefixes.begin(), prefixes.end());
  std::vector<std::string> covering;
  for (std::string& prefix : prefixes)
    if (covering.empty() || !prefix.starts_with(covering.back()))
      covering.push_back(std::move(prefix));
  return covering;
}

// ---- rows

namespace {

// Calls `take(number, value, bytes)` for each member of a protobuf message; nothing is copied.
// False: it does not decode.
template <class Take>
bool each_member(std::string_view message, Take take) {
  constexpr uint64_t kVarint = 0, kEight = 1, kBytes = 2, kFour = 5;
  Reader r(message);
  while (r.ok() && !r.rest().empty()) {
    const uint64_t tag = r.varint();
    uint64_t value = 0;
    std::string_view bytes;
    switch (tag & 7) {
      case kVarint: value = r.varint(); break;
      case kEight: value = r.u64(); break;
      case kBytes: bytes = r.bytes(); break;
      case kFour: value = r.u32(); break;
      default: return false;
    }
    if (r.ok()) take(static_cast<int>(tag >> 3), value, bytes);
  }
  return r.ok();
}

}  // namespace

bool read_facts(std::string_view head_row, VersionFacts& facts) {
  facts.id = facts.storage_class = {};
  facts.marker = false;
  facts.since = {};
  facts.size = facts.order = 0;
  facts.tags.clear();
  bool tags_read = true;
  WallTime noncurrent;
  auto take = [&](int number, uint64_t value, std::string_view bytes) {
    switch (number) {
      case rows::HeadRow::kVersionFieldNumber: facts.id = bytes; break;
      case rows::HeadRow::kSizeFieldNumber: facts.size = value; break;
      case rows::HeadRow::kModifiedMsFieldNumber:
        facts.since = {static_cast<int64_t>(value)};
        break;
      case rows::HeadRow::kStorageClassFieldNumber: facts.storage_class = bytes; break;
      case rows::HeadRow::kOrderFieldNumber: facts.order = value; break;
      case rows::HeadRow::kDeletionFieldNumber: facts.marker = value != 0; break;
      case rows::HeadRow::kNoncurrentMsFieldNumber:
        noncurrent.ms = static_cast<int64_t>(value);
        break;
      case rows::HeadRow::kTagsFieldNumber: {
        auto& tag = facts.tags.emplace_back();
        auto take_half = [&tag](int half, uint64_t, std::string_view text) {
          (half == 1 ? tag.first : tag.second) = text;
        };
        tags_read = each_member(bytes, take_half) && tags_read;
        break;
      }
      default: break;
    }
  };
  const bool whole = each_member(head_row, take) && tags_read && !facts.id.empty();
  if (noncurrent.ms != 0) facts.since = noncurrent;
  return whole;
}

}  // namespace covey
