// Which events a bucket wants, and what a change row says to clients. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "proto/events.pb.h"
#include "store/objects/model/bucket_state.h"

namespace covey {

// The rules of a bucket stand in each of its stream rows, so they are small.
inline constexpr size_t kEventRulesMax = 100;
inline constexpr size_t kEventRulesBytesMax = 32 * 1024;  // as they are stored

// The bucket's setting kNotificationSetting is a serialized EventRules. No rules where it has none.
rows::EventRules event_rules(const BucketState& bucket);

// For Rule::names.
constexpr uint32_t bit_of(rows::ChangeRow::Name name) { return 1u << name; }
bool wants(const rows::EventRules::Rule& rule, std::string_view key, rows::ChangeRow::Name name);

// As ObjectInfo::version_id: empty in a bucket without versions.
std::string version_id_of(const rows::ChangeRow& change);

}  // namespace covey
