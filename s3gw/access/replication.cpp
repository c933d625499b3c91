#include "s3gw/access/replication.h"

#include <algorithm>
#include <set>
#include <span>
#include <vector>

#include "store/policy/policy.h"

namespace covey {
namespace {

constexpr size_t kSampleKeysMax = 100;
// Stands for a wildcard in a sample key. Few policies deny keys with it.
constexpr char kSampleCharacter = '~';

struct Ordinary {
  const Action* action;
  bool of_version = false;
};
constexpr Ordinary kOrdinaryWrites[] = {{s3_action("s3:PutObject")},
                                        {s3_action("s3:PutObjectAcl"), true},
                                        {s3_action("s3:PutObjectTagging"), true},
                                        {s3_action("s3:PutObjectRetention")},
                                        {s3_action("s3:PutObjectLegalHold")}};
constexpr Ordinary kOrdinaryDeletes[] = {{s3_action("s3:DeleteObject")},
                                         {s3_action("s3:DeleteObject"), true}};
// A link can shorten a retention in governance mode, and remove a version in spite of one.
constexpr Ordinary kOrdinaryBypass = {s3_action("s3:BypassGovernanceRetention")};

const Action* replicating_action(Replicating what) {
  return what == Replicating::kObject ? s3_action("s3:ReplicateObject")
                                      : s3_action("s3:ReplicateDelete");
}

// Of the sender's policies, those of the session and that of the bucket.
std::vector<const PolicyStatement*> allowing_statements(const Asker& asker,
                                                        const BucketState& bucket, bool limits) {
  std::vector<const PolicyStatement*> all;
  auto add = [&all](const Policy& policy) {
    for (const PolicyStatement& statement : policy.statements())
      if (statement.allow) all.push_back(&statement);
  };
  for (const PolicySet* set : {asker.policies.get(), limits ? asker.limits.get() : nullptr})
    if (set)
      for (const auto& [name, policy] : *set) add(policy);
  if (bucket.policy) add(*bucket.policy);
  return all;
}

PolicyQuestion replication_question(const Asker& asker, Replicating what, std::string_view arn,
                                    const BucketState& bucket) {
  static const std::map<std::string, std::string> kNone;
  return {user_of(asker.who),
          replicating_action(what)->name,
          arn,
          bucket.owner,
          std::nullopt,
          asker.context,
          &kNone};
}

bool is_allowed_by_name(const Asker& asker, Replicating what, std::string_view key,
                        const BucketState& bucket) {
  const std::string arn = "arn:aws:s3:::" + bucket.name + "/" + std::string(key);
  const PolicyQuestion question = replication_question(asker, what, arn, bucket);
  auto by_name = [](const std::string& action) { return action.starts_with("s3:replicate"); };
  for (const PolicyStatement* statement : allowing_statements(asker, bucket, false)) {
    if (statement->not_action || std::ranges::none_of(statement->actions, by_name)) continue;
    PolicyStatement named = *statement;
    std::erase_if(named.actions, [&](const std::string& action) { return !by_name(action); });
    if (Policy({std::move(named)}).ask(question).answer == Policy::Ruling::Answer::kAllow)
      return true;
  }
  return false;
}

Decision decide_ordinary(const Asker& asker, Replicating what, std::string_view key,
                         const BucketState& bucket) {
  std::vector<Ordinary> needed(std::begin(kOrdinaryDeletes), std::end(kOrdinaryDeletes));
  if (what == Replicating::kObject)
    needed.assign(std::begin(kOrdinaryWrites), std::end(kOrdinaryWrites));
  if (bucket.lock.enabled) needed.push_back(kOrdinaryBypass);
  const ObjectFacts object{bucket.owner, "", {}};
  Decision decision;
  for (const Ordinary& one : needed) {
    Question question{one.action, std::string(key), std::nullopt};
    if (one.of_version) question.version.emplace();
    decision = decide(asker, question, bucket, &object);
    if (!decision.allowed()) break;
  }
  return decision;
}

// A key that the pattern of an ARN matches, if it is about this bucket at all.
std::string sample_key(std::string pattern) {
  const size_t slash = pattern.find('/'), wildcard = pattern.find(kAnyText);
  if (slash == std::string::npos && wildcard == std::string::npos) return {};
  pattern.erase(0, slash != std::string::npos ? slash + 1 : pattern.rfind(kAnyText));
  std::ranges::replace(pattern, kAnyText, kSampleCharacter);
  std::ranges::replace(pattern, kAnyCharacter, kSampleCharacter);
  return pattern;
}

std::set<std::string> sample_keys(const Asker& asker, Replicating what, const BucketState& bucket) {
  const std::string below = "arn:aws:s3:::" + bucket.name + "/";
  const PolicyQuestion question = replication_question(asker, what, below, bucket);
  Reading reading{question};
  auto value_of = [&reading](std::string_view name) { return variable_value(name, reading); };
  std::set<std::string> keys;
  for (const PolicyStatement* statement : allowing_statements(asker, bucket, true))
    for (const Pattern& resource : statement->resources) {
      auto filled = resource.filled(value_of);
      if (filled && keys.size() < kSampleKeysMax && matches_below(*filled, below))
        keys.insert(sample_key(std::move(*filled)));
    }
  keys.erase("");
  return keys;
}

}  // namespace

Decision decide_replication(const Asker& asker, Replicating what, std::string_view key,
                            const BucketState& bucket) {
  const Question question{replicating_action(what), std::string(key), std::nullopt, true};
  const Decision decision = decide(asker, question, bucket, nullptr);
  if (!decision.allowed() || is_allowed_by_name(asker, what, key, bucket)) return decision;
  return decide_ordinary(asker, what, key, bucket);
}

Decision decide_some_replication(const Asker& asker, Replicating what, const BucketState& bucket) {
  const Decision any = decide_replication(asker, what, {&kSampleCharacter, 1}, bucket);
  if (any.allowed()) return any;
  for (const std::string& key : sample_keys(asker, what, bucket))
    if (Decision one = decide_replication(asker, what, key, bucket); one.allowed()) return one;
  return any;
}

}  // namespace covey
