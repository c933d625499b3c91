#include "store/objects/versions/rule_matches.h"

#include <xxhash.h>

#include <algorithm>

#include "base/core/codec.h"

namespace covey {
namespace {

using TagRule = rows::LinkRules::Rule;

// Then the oldest note goes.
constexpr int kMatchedRulesMax = 64;

// A rule keeps `since_ms` while it stays, so one that is removed and made again begins afresh. The
// version's date keeps a note from counting for a copy that an older release has made of the row.
uint64_t note_of(const TagRule& rule, const rows::HeadRow& version) {
  std::string text;
  Writer w(text);
  w.bytes(rule.link()), w.u64(static_cast<uint64_t>(rule.since_ms()));
  w.u64(static_cast<uint64_t>(version.modified_ms()));
  for (const rows::LinkRules::Tag& tag : rule.tags()) w.bytes(tag.key()), w.bytes(tag.value());
  return XXH3_64bits(text.data(), text.size());
}

bool has_matched(const TagRule& rule, const rows::HeadRow& version) {
  const auto& notes = version.matched_rules();
  return !notes.empty() && std::count(notes.begin(), notes.end(), note_of(rule, version)) > 0;
}

bool has_tags(const TagRule& rule, const rows::HeadRow& version) {
  return std::all_of(rule.tags().begin(), rule.tags().end(), [&version](const auto& wanted) {
    const auto tag = version.tags().find(wanted.key());
    return tag != version.tags().end() && tag->second == wanted.value();
  });
}

void note_match(const TagRule& rule, rows::HeadRow& version) {
  if (!has_tags(rule, version) || has_matched(rule, version)) return;
  auto& notes = *version.mutable_matched_rules();
  if (notes.size() >= kMatchedRulesMax) notes.erase(notes.begin());
  notes.Add(note_of(rule, version));
}

}  // namespace

bool matches_tags(const TagRule& rule, const rows::HeadRow& version) {
  return has_tags(rule, version) || has_matched(rule, version);
}

bool is_in_time(const TagRule& rule, const rows::HeadRow& version) {
  if (rule.existing() || has_matched(rule, version)) return true;
  // The date of an imported version is by another store's clock.
  return version.imported().empty() &&
         std::max(version.modified_ms(), version.arrived_ms()) >= rule.since_ms();
}

std::string tag_rules_of(const std::string& stored_rules) {
  rows::LinkRules all, with_tags;
  if (!all.ParseFromString(stored_rules)) return {};
  for (const TagRule& rule : all.rules()) {
    if (rule.disabled() || rule.tags().empty()) continue;
    TagRule& brief = *with_tags.add_rules();
    brief.set_link(rule.link()), *brief.mutable_tags() = rule.tags();
    brief.set_existing(rule.existing()), brief.set_since_ms(rule.since_ms());
  }
  return with_tags.SerializeAsString();
}

void note_retagging(rows::HeadRow& version,
                    google::protobuf::Map<std::string, std::string> old_tags,
                    const std::string& tag_rules) {
  rows::LinkRules rules;
  if (!rules.ParseFromString(tag_rules)) return;
  version.mutable_tags()->swap(old_tags);
  for (const TagRule& rule : rules.rules())
    if (is_in_time(rule, version)) note_match(rule, version);
  version.mutable_tags()->swap(old_tags);
  for (const TagRule& rule : rules.rules()) note_match(rule, version);
}

}  // namespace covey
