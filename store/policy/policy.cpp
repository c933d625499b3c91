#include "store/policy/policy.h"

#include <algorithm>

namespace covey {
namespace {

// Every user and every role is an account of its own. Of a role one session alone may be meant.
bool is_of_account(const PolicyPrincipal& principal, const PolicyUser& who) {
  constexpr std::string_view kSession = "assumed-role/";
  if (who.anonymous || principal.name != account_of(who.id)) return false;
  if (!principal.user.starts_with(kSession)) return true;
  const std::string_view role = who.role.substr(who.role.rfind('/') + 1);
  return !role.empty() &&
         principal.user == std::string(kSession).append(role).append("/").append(who.session);
}

bool is_meant(const PolicyPrincipal& principal, const PolicyUser& who) {
  switch (principal.kind) {
    // Who comes with another's token must be let in by the name of that other.
    case PolicyPrincipal::Kind::kEverybody: return who.provider.empty();
    case PolicyPrincipal::Kind::kAccount: return is_of_account(principal, who);
    case PolicyPrincipal::Kind::kFederated:
      return !who.provider.empty() && principal.name == who.provider;
    case PolicyPrincipal::Kind::kUser: return !who.anonymous && principal.name == who.id;
    case PolicyPrincipal::Kind::kService: return false;
  }
  return false;
}

bool names_who(const PolicyStatement& statement, const PolicyUser& who) {
  if (statement.principals.empty()) return true;
  const bool listed =
      std::any_of(statement.principals.begin(), statement.principals.end(),
                  [&who](const PolicyPrincipal& principal) { return is_meant(principal, who); });
  return listed != statement.not_principal;
}

bool is_cluster_action(std::string_view lower) { return lower.starts_with("covey:"); }

bool names_action(const PolicyStatement& statement, std::string_view lower, Reading& reading) {
  // Policies that allow "*" are older than these actions: an upgrade must not hand out the cluster.
  const bool by_name_only = statement.allow && is_cluster_action(lower);
  if (by_name_only && statement.not_action) return false;
  const bool implied = reading.question.as_minio && lower == "s3:getobject";
  const bool listed = std::any_of(statement.actions.begin(), statement.actions.end(),
                                  [&](const std::string& pattern) {
                                    if (implied && pattern == "s3:getobjectversion") return true;
                                    return (!by_name_only || is_cluster_action(pattern)) &&
                                           matches(pattern, lower, reading.steps);
                                  });
  return listed != statement.not_action;
}

// To MinIO a bucket is "BUCKET/", so "BUCKET/*" names the bucket too.
bool is_resource(std::string_view pattern, Reading& reading) {
  const std::string_view resource = reading.question.resource;
  if (!reading.question.as_minio || resource.find('/') != std::string_view::npos)
    return matches(pattern, resource, reading.steps);
  return pattern == resource || matches(pattern, std::string(resource) + "/", reading.steps);
}

bool names_resource(const PolicyStatement& statement, Reading& reading) {
  auto value_of = [&reading](std::string_view key) { return variable_value(key, reading); };
  bool listed = false, unknown = false;
  for (const Pattern& pattern : statement.resources) {
    if (pattern.variables.empty()) {
      listed |= is_resource(pattern.text, reading);
      continue;
    }
    const auto filled = pattern.filled(value_of);
    unknown |= !filled;
    listed |= filled && is_resource(*filled, reading);
  }
  if (!statement.not_resource) return listed;
  // What a variable without a value excepts is not known: nothing is allowed by it.
  return !listed && !(unknown && statement.allow);
}

bool applies(const PolicyStatement& statement, std::string_view lower_action, Reading& reading) {
  return names_who(statement, reading.question.who) &&
         names_action(statement, lower_action, reading) && names_resource(statement, reading) &&
         std::all_of(statement.conditions.begin(), statement.conditions.end(),
                     [&](const Condition& one) { return one.holds(reading, statement.allow); });
}

}  // namespace

Policy::Ruling Policy::ask(const PolicyQuestion& question) const {
  Ruling ruling;
  if (!readable_) {
    ruling.answer = Ruling::Answer::kDeny;
    return ruling;
  }
  Reading reading{question};
  const std::string action = lower(question.action);
  bool may_allow = false, may_deny = false;  // where the object has other tags
  for (const PolicyStatement& statement : statements_) {
    if (statement.allow && ruling.by) continue;  // only a denial counts now
    reading.wants_tags = false;
    const bool applied = applies(statement, action, reading);
    (statement.allow ? may_allow : may_deny) |= reading.wants_tags;
    if (!applied) continue;
    ruling.by = &statement;
    ruling.answer = statement.allow ? Ruling::Answer::kAllow : Ruling::Answer::kDeny;
    if (!statement.allow) break;
  }
  if (reading.steps == 0) return {Ruling::Answer::kDeny, nullptr, false};
  ruling.wants_tags = may_deny || (may_allow && !ruling.by);
  return ruling;
}

bool Policy::is_public() const {
  return std::any_of(statements_.begin(), statements_.end(), [](const PolicyStatement& statement) {
    const bool everybody = std::any_of(statement.principals.begin(), statement.principals.end(),
                                       [](const PolicyPrincipal& principal) {
                                         return principal.kind == PolicyPrincipal::Kind::kEverybody;
                                       });
    return statement.allow && (everybody || statement.not_principal) &&
           std::none_of(statement.conditions.begin(), statement.conditions.end(),
                        [](const Condition& one) { return one.narrows(); });
  });
}

bool Policy::administers() const {
  return std::any_of(statements_.begin(), statements_.end(), [](const PolicyStatement& one) {
    return std::any_of(one.actions.begin(), one.actions.end(), is_cluster_action);
  });
}

Policy Policy::stored(std::string_view document) {
  auto policy = read(document);
  if (policy) return std::move(*policy);
  Policy closed(std::vector<PolicyStatement>{});
  closed.readable_ = false;
  return closed;
}

}  // namespace covey
