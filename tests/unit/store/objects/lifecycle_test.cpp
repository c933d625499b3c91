#include "store/objects/model/lifecycle.h"

#include <memory>
#include <sstream>

#include "proto/rows.pb.h"
#include "tests/unit/test.h"

using namespace covey;

namespace {

constexpr int64_t kDayMs = 24 * 60 * 60 * 1000;
constexpr WallTime kNoon{20'000 * kDayMs + kDayMs / 2};  // it is noon in all cases below

WallTime days_ago(int days) { return {kNoon.ms - days * kDayMs}; }

std::vector<std::string> split(const std::string& text, char at) {
  std::vector<std::string> parts;
  std::istringstream rest(text);
  for (std::string part; std::getline(rest, part, at);)
    if (!part.empty()) parts.push_back(part);
  return parts;
}

// "STANDARD_IA@30": after 30 days.
LifecycleTransition transition(const std::string& text) {
  const auto parts = split(text, '@');
  return {parts[0], static_cast<uint32_t>(std::stoi(parts[1])), {}, 0};
}

// "prefix=logs/ days=3": one rule a word group; the words are below. "off" rules are not in force.
LifecycleRule rule(const std::string& text) {
  LifecycleRule rule;
  rule.id = text;
  rule.enabled = true;
  for (const std::string& word : split(text, ' ')) {
    const size_t equals = word.find('=');
    const std::string name = word.substr(0, equals);
    const std::string value = equals == std::string::npos ? "" : word.substr(equals + 1);
    const auto number = static_cast<uint32_t>(std::atoi(value.c_str()));
    if (name == "off") rule.enabled = false;
    if (name == "prefix") rule.filter.prefix = value;
    if (name == "tag") rule.filter.tags.emplace_back(split(value, ':')[0], split(value, ':')[1]);
    if (name == "larger") rule.filter.larger_than = number;
    if (name == "smaller") rule.filter.smaller_than = number;
    if (name == "days") rule.expire_days = number;
    if (name == "date") rule.expire_date = days_ago(std::atoi(value.c_str()));
    if (name == "lone-markers") rule.expire_lone_markers = true;
    if (name == "past") rule.expire_past_days = number;
    if (name == "keep") rule.keep_past = number;
    if (name == "abort") rule.abort_uploads_days = number;
    if (name == "move") rule.transitions.push_back(transition(value));
    if (name == "move-past") rule.past_transitions.push_back(transition(value));
  }
  return rule;
}

// Rules with a "|" between them.
Lifecycle rules(const std::string& text) {
  Lifecycle lifecycle;
  for (const std::string& one : split(text, '|')) lifecycle.rules.push_back(rule(one));
  return lifecycle;
}

// "5": made (or made noncurrent) five days ago; then size=, tag= and class=, with commas, or
// "marker".
VersionFacts version(const std::string& text) {
  static std::vector<std::unique_ptr<std::string>> kept;  // facts borrow
  auto keep = [](std::string value) -> std::string_view {
    kept.push_back(std::make_unique<std::string>(std::move(value)));
    return *kept.back();
  };
  VersionFacts facts;
  facts.since = days_ago(std::atoi(text.c_str()));
  facts.size = 1000;
  for (const std::string& word : split(text, ',')) {
    const std::string value = word.substr(word.find('=') + 1);
    if (word == "marker") facts.marker = true;
    if (word.starts_with("size=")) facts.size = std::stoull(value);
    if (word.starts_with("class=")) facts.storage_class = keep(value);
    if (word.starts_with("tag="))
      facts.tags.emplace_back(keep(split(value, ':')[0]), keep(split(value, ':')[1]));
  }
  return facts;
}

std::string text_of(const std::optional<LifecycleAct>& act, size_t version) {
  if (!act) return "";
  const std::string number = std::to_string(version);
  switch (act->kind) {
    case LifecycleAct::Kind::kExpire: return "expire, ";
    case LifecycleAct::Kind::kRemove: return "remove " + number + ", ";
    default: return "move " + number + " to " + std::string(act->storage_class) + ", ";
  }
}

std::string due(const std::string& lifecycle, const std::string& key, const std::string& versions) {
  const Lifecycle all = rules(lifecycle);
  const std::vector<std::string> each = split(versions, ' ');
  LifecycleJudge judge(all, key, kNoon);
  std::string text = text_of(judge.current(version(each[0]), each.size() == 1), 0);
  for (size_t i = 1; i < each.size(); ++i) text += text_of(judge.past(version(each[i])), i);
  return text.substr(0, text.size() - std::min<size_t>(text.size(), 2));
}

struct Case {
  const char* rules;
  const char* key;
  const char* versions;  // newest first
  const char* due;
};

constexpr Case kCases[] = {
    // Days run until the midnight behind them.
    {"days=3", "a", "2", ""},
    {"days=3", "a", "3", ""},
    {"days=3", "a", "4", "expire"},
    {"off days=3", "a", "9", ""},
    // A date holds for whatever is there, also for what comes later.
    {"date=1", "a", "0", "expire"},
    {"date=-1", "a", "9", ""},
    // Filters: all of a rule's conditions, and any of the rules.
    {"prefix=logs/ days=1", "logs/a", "9", "expire"},
    {"prefix=logs/ days=1", "log", "9", ""},
    {"prefix=logs/ days=1 | prefix=l days=5", "log", "9", "expire"},
    {"tag=tmp:yes days=1", "a", "9", ""},
    {"tag=tmp:yes days=1", "a", "9,tag=tmp:no", ""},
    {"tag=tmp:yes days=1", "a", "9,tag=x:y,tag=tmp:yes", "expire"},
    {"tag=tmp:yes tag=x:y days=1", "a", "9,tag=tmp:yes", ""},
    {"tag=tmp:yes tag=x:y days=1", "a", "9,tag=x:y,tag=tmp:yes", "expire"},
    {"larger=100 days=1", "a", "9,size=100", ""},
    {"larger=100 days=1", "a", "9,size=101", "expire"},
    {"smaller=100 days=1", "a", "9,size=100", ""},
    {"smaller=100 days=1", "a", "9,size=99", "expire"},
    {"larger=10 smaller=20 days=1", "a", "9,size=20", ""},
    {"larger=10 smaller=20 days=1", "a", "9,size=11", "expire"},
    // Past versions count from when the next one was made; rules for the current one spare them.
    {"days=3", "a", "4 9", "expire"},
    {"days=3", "a", "1 9", ""},
    {"past=3", "a", "9", ""},
    {"past=3", "a", "9 2 4 5", "remove 2, remove 3"},
    {"past=3 days=3", "a", "9 9", "expire, remove 1"},
    {"prefix=b past=3", "a", "9 9", ""},
    {"tag=tmp:yes past=3", "a", "9 9 9,tag=tmp:yes", "remove 2"},
    // So many newer past versions stay; delete markers are not among those.
    {"past=1 keep=2", "a", "9 9 9 9 9", "remove 3, remove 4"},
    {"past=1 keep=2", "a", "9 9 9", ""},
    {"past=1 keep=1", "a", "9 9,marker 9 9", "remove 3"},
    {"past=1 keep=2 | past=5", "a", "9 9 3 3", "remove 1, remove 3"},
    // A delete marker goes when nothing is behind it: at once, or when it is old enough.
    {"lone-markers", "a", "0,marker", "remove 0"},
    {"lone-markers", "a", "0,marker 0", ""},
    {"lone-markers", "a", "9", ""},
    {"days=3", "a", "9,marker", "remove 0"},
    {"days=3", "a", "1,marker", ""},
    {"days=3", "a", "9,marker 1", ""},
    {"days=3 smaller=100", "a", "9,marker", ""},
    {"past=3", "a", "9,marker", ""},
    {"past=3", "a", "1 9,marker", "remove 1"},
    {"past=3 lone-markers", "a", "9,marker 9", "remove 1"},  // then it is alone
    // Transitions: the coldest that is due, never back, and not of what goes anyway.
    {"move=STANDARD_IA@3", "a", "2", ""},
    {"move=STANDARD_IA@3", "a", "4", "move 0 to STANDARD_IA"},
    {"move=STANDARD_IA@3", "a", "4,class=STANDARD_IA", ""},
    {"move=STANDARD_IA@3", "a", "4,class=GLACIER_IR", ""},
    {"move=STANDARD_IA@3 move=ONEZONE_IA@5", "a", "4", "move 0 to STANDARD_IA"},
    {"move=STANDARD_IA@3 move=ONEZONE_IA@5", "a", "6", "move 0 to ONEZONE_IA"},
    {"move=GLACIER_IR@3 | move=STANDARD_IA@1", "a", "9", "move 0 to GLACIER_IR"},
    {"move=STANDARD_IA@3 days=5", "a", "9", "expire"},
    {"move=STANDARD_IA@0", "a", "0", ""},
    {"move=STANDARD_IA@0", "a", "1", "move 0 to STANDARD_IA"},
    {"move-past=STANDARD_IA@3", "a", "9 2 4", "move 2 to STANDARD_IA"},
    {"move-past=STANDARD_IA@3 past=5", "a", "9 4 9", "move 1 to STANDARD_IA, remove 2"},
    {"abort=1", "a", "9 9", ""},
};

std::string text_of(const std::optional<LifecycleDate>& date) {
  return date ? date->rule->id + " in " + std::to_string((date->at.ms - kNoon.ms) / kDayMs) : "";
}

}  // namespace

TEST_CASE("what is due of a key") {
  for (const Case& one : kCases) {
    INFO(one.rules, " on ", one.key, ": ", one.versions);
    EXPECT(due(one.rules, one.key, one.versions) == one.due);
  }
}

TEST_CASE("days end at the midnight behind them, unless a day was given another length") {
  const WallTime begin{20'000 * kDayMs};
  EXPECT(after_days({begin.ms + 1}, 1).ms == begin.ms + 2 * kDayMs);
  EXPECT(after_days({begin.ms + kDayMs - 1}, 1).ms == begin.ms + 2 * kDayMs);
  EXPECT(after_days(begin, 0).ms == begin.ms + kDayMs);
  EXPECT(after_days({begin.ms + 5}, 3, std::chrono::seconds(10)).ms == begin.ms + 30'005);
}

TEST_CASE("clients are told the first end of an object, and of an upload") {
  const VersionFacts fresh = version("0,tag=tmp:yes");
  auto expiry = [&](const char* text) {
    const Lifecycle all = rules(text);
    return text_of(expiry_of(all, "logs/a", fresh));
  };
  EXPECT(expiry("days=5|days=3|days=9") == "days=3 in 3");
  EXPECT(expiry("days=5|date=-2") == "date=-2 in 2");
  EXPECT(expiry("tag=tmp:yes days=5") == "tag=tmp:yes days=5 in 5");
  EXPECT(expiry("tag=tmp:no days=5|prefix=x days=5|off days=5|past=5|abort=5").empty());
  const Lifecycle aborts = rules("abort=5|prefix=logs/ abort=2|prefix=x abort=1");
  EXPECT(text_of(abort_of(aborts, "logs/a", kNoon)) == "prefix=logs/ abort=2 in 2");
  EXPECT(text_of(abort_of(rules("days=5"), "logs/a", kNoon)).empty());
}

TEST_CASE("only keys that a rule may concern are walked") {
  using Prefixes = std::vector<std::string>;
  const Lifecycle some = rules("prefix=b days=1|prefix=a/ past=1|prefix=a/b days=1|off days=1");
  EXPECT(lifecycle_prefixes(some, false) == Prefixes{"a/", "b"});
  EXPECT(lifecycle_prefixes(some, true).empty());
  EXPECT(lifecycle_prefixes(rules("prefix=b days=1|days=9 abort=1"), false) == Prefixes{""});
  EXPECT(lifecycle_prefixes(rules("prefix=b days=1|abort=1"), false) == Prefixes{"b"});
  EXPECT(lifecycle_prefixes(rules("prefix=b days=1|abort=1"), true) == Prefixes{""});
}

TEST_CASE("rules survive their stored form; what cannot be read removes nothing") {
  Lifecycle before = rules(
      "prefix=a tag=k:v tag=l:w larger=1 smaller=9 days=3|off date=1|lone-markers|"
      "past=4 keep=2 abort=7 move=STANDARD_IA@3 move-past=GLACIER_IR@5");
  before.minimum_size = "varies_by_storage_class";
  before.rules[0].filter.form = LifecycleFilter::Form::kAnd;
  const std::string stored = save_lifecycle(before);
  const Lifecycle after = load_lifecycle(stored);
  EXPECT(save_lifecycle(after) == stored);
  REQUIRE(after.rules.size() == 4);
  EXPECT(after.minimum_size == before.minimum_size);
  EXPECT(after.rules[0].filter.form == LifecycleFilter::Form::kAnd);
  EXPECT(after.rules[0].filter.tags == before.rules[0].filter.tags);
  EXPECT(after.rules[1].expire_date == before.rules[1].expire_date);
  EXPECT_FALSE(after.rules[1].enabled);
  EXPECT(after.rules[3].keep_past == 2);
  EXPECT(after.rules[3].past_transitions[0].storage_class == "GLACIER_IR");
  for (size_t size = 0; size < stored.size(); ++size)
    EXPECT(load_lifecycle(stored.substr(0, size)).rules.empty());
  EXPECT(load_lifecycle(stored + "x").rules.empty());
  EXPECT(load_lifecycle('\x02' + stored.substr(1)).rules.empty());
}

TEST_CASE("a head tells what rules look at without being parsed") {
  rows::HeadRow head;
  head.set_version(std::string(16, 'v'));
  head.set_size(1ull << 40);
  head.set_etag("e");
  head.set_modified_ms(kNoon.ms);
  head.set_storage_class("GLACIER_IR");
  (*head.mutable_tags())["k"] = "v";
  (*head.mutable_tags())["empty"] = "";
  (*head.mutable_headers())["content-type"] = "text/plain";
  head.add_chunk_offset(7);
  const std::string row = head.SerializeAsString();
  VersionFacts facts = version("9,marker,tag=old:one");
  REQUIRE(read_facts(row, facts));
  EXPECT(facts.id == head.version());
  EXPECT_FALSE(facts.marker);
  EXPECT(facts.size == head.size());
  EXPECT(facts.since == kNoon);
  EXPECT(facts.storage_class == "GLACIER_IR");
  REQUIRE(facts.tags.size() == 2);
  const bool first = facts.tags[0].first == "k";
  EXPECT(facts.tags[first ? 0 : 1].second == "v");
  EXPECT(facts.tags[first ? 1 : 0].second.empty());
  EXPECT_FALSE(read_facts(std::string_view(row).substr(0, row.size() - 1), facts));
  EXPECT_FALSE(read_facts("", facts));
}
