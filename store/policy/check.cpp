// What AWS refuses although it is a policy: statements that could never mean anything.
#include <algorithm>

#include "store/policy/names.h"
#include "store/policy/policy.h"

namespace covey {
namespace {

constexpr std::string_view kBucketArn = "arn:aws:s3:::";

std::unexpected<Error> wrong(std::string message) {
  return fail(ErrorCode::kInvalid, std::move(message));
}

// As it stood in the document.
std::string written(const Pattern& pattern) {
  std::string out;
  auto variable = pattern.variables.begin();
  for (size_t i = 0; i <= pattern.text.size(); ++i) {
    for (; variable != pattern.variables.end() && variable->at == i; ++variable)
      out.append("${").append(variable->key).append("}");
    if (i == pattern.text.size()) break;
    const char c = pattern.text[i];
    out += c == kAnyText ? '*' : c == kAnyCharacter ? '?' : c;
  }
  return out;
}

// What the resources of a statement can be.
struct Reach {
  bool bucket = false, objects = false;
  bool of(ActionTarget target) const {
    return (target == ActionTarget::kBucket && bucket) ||
           (target == ActionTarget::kObject && objects);
  }
};

Result<Reach> read_reach(const PolicyStatement& statement, std::string_view bucket) {
  const std::string arn = std::string(kBucketArn) + std::string(bucket);
  Reach reach;
  for (const Pattern& pattern : statement.resources) {
    const std::string widest = pattern.widest();
    size_t steps = kPolicyStepsMax;
    const bool itself = matches(widest, arn, steps), below = matches_below(widest, arn + "/");
    if (!itself && !below)
      return wrong("Policy has invalid resource: " + written(pattern) + " is not in this bucket, " +
                   arn);
    reach.bucket |= itself, reach.objects |= below;
  }
  if (statement.not_resource) return Reach{true, true};
  return reach;
}

// Calls `see(name, target)` for each of S3's actions that `pattern` means; whether it was true
// once.
template <class See>
bool any_meant(const std::string& pattern, See see) {
  for (const ActionNames& list : kPolicyActions) {
    std::string_view rest = list.names;
    while (!rest.empty()) {
      const std::string_view name = take_item(rest, ' ');
      size_t steps = kPolicyStepsMax;
      if (matches(pattern, "s3:" + lower(name), steps) && see(name, list.target)) return true;
    }
  }
  return false;
}

Status check_actions(const PolicyStatement& statement, const Reach& reach,
                     const std::string& bucket) {
  for (const std::string& pattern : statement.actions) {
    auto of_buckets = [](std::string_view, ActionTarget target) {
      return target != ActionTarget::kNoBucket;
    };
    if (!any_meant(pattern, of_buckets))
      return wrong("Policy has invalid action: " + written({pattern, {}}));
    if (statement.not_action) continue;
    auto applies = [&reach](std::string_view, ActionTarget target) { return reach.of(target); };
    if (!any_meant(pattern, applies))
      return wrong(
          "Action does not apply to any resource(s) in statement: " + written({pattern, {}}) +
          " applies to " + std::string(kBucketArn) + bucket + (reach.bucket ? "/*" : ""));
    for (const Condition& condition : statement.conditions) {
      auto asked = [&](std::string_view name, ActionTarget target) {
        return reach.of(target) && has_key(name, condition.key());
      };
      if (!any_meant(pattern, asked))
        return wrong(
            "Conditions do not apply to combination of actions and resources in statement: " +
            std::string(condition.key().name) + " with " + written({pattern, {}}));
    }
  }
  return {};
}

}  // namespace

Status check_bucket_policy(const Policy& policy, std::string_view bucket) {
  for (const PolicyStatement& statement : policy.statements()) {
    if (statement.principals.empty()) return wrong("Missing required field Principal");
    if (statement.not_principal && statement.allow)
      return wrong("Allow with NotPrincipal is not allowed.");
    TRY(const Reach reach, read_reach(statement, bucket));
    TRY_STATUS(check_actions(statement, reach, std::string(bucket)));
  }
  return {};
}

Status check_user_policy(const Policy& policy) {
  for (const PolicyStatement& statement : policy.statements()) {
    if (!statement.principals.empty())
      return wrong("Policy document should not specify a principal.");
    // Those of other services mean nothing here, and do no harm: documents come from AWS's users.
    for (const std::string& pattern : statement.actions) {
      auto any = [](std::string_view, ActionTarget) { return true; };
      if (pattern.starts_with("s3:") && !any_meant(pattern, any))
        return wrong("Policy has invalid action: S3 has no action named " + written({pattern, {}}));
    }
  }
  return {};
}

}  // namespace covey
