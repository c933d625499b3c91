// From JSON to statements. Messages are AWS's where it is known to have one.
#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>

#include "base/core/limits.h"
#include "store/policy/json_fault.h"
#include "store/policy/policy.h"

namespace covey {
namespace {

using nlohmann::json;
using Texts = std::vector<std::string>;

constexpr size_t kDepthMax = 8;
constexpr std::string_view kVersionWithVariables = "2012-10-17", kVersionBefore = "2008-10-17";

std::unexpected<Error> wrong_document(std::string message) {
  return fail(ErrorCode::kInvalid, std::move(message));
}
std::unexpected<Error> missing(std::string_view field) {
  return wrong_document("Missing required field " + std::string(field));
}

// JSON lets a name stand twice in an object, and parsers differ in which one counts.
class Names {
 public:
  bool see(int depth, json::parse_event_t event, const json& parsed) {
    const auto level = static_cast<size_t>(depth);
    too_deep_ |= level > kDepthMax;
    if (event == json::parse_event_t::object_start) {
      open_.resize(std::max(open_.size(), level + 1));
      open_[level].clear();
    } else if (event == json::parse_event_t::key && level > 0 && level <= open_.size()) {
      const std::string& name = parsed.get_ref<const std::string&>();
      if (!open_[level - 1].insert(name).second) twice_ = name;
    }
    return true;
  }
  Status good() const {
    if (too_deep_) return wrong_document("Invalid policy syntax.");
    if (!twice_.empty())
      return wrong_document("Statement/policy already has instance of " + twice_);
    return {};
  }

 private:
  std::vector<std::set<std::string>> open_;  // names seen in the objects that are open, by depth
  std::string twice_;
  bool too_deep_ = false;
};

Result<json> read_json(std::string_view document) {
  Names names;
  auto see = [&names](int depth, json::parse_event_t event, json& parsed) {
    return names.see(depth, event, parsed);
  };
  json root = json::parse(document, see, false);
  if (root.is_discarded() || !root.is_object())
    return wrong_document("Policies must be valid JSON and the first byte must be '{'" +
                          json_fault(document));
  TRY_STATUS(names.good());
  return root;
}

std::optional<std::string> text_of(const json& value) {
  if (value.is_string()) return value.get_ref<const std::string&>();
  if (value.is_number() || value.is_boolean()) return value.dump();
  return std::nullopt;
}

// A value, or an array of some.
std::optional<Texts> texts_of(const json& value) {
  Texts texts;
  if (!value.is_array()) {
    auto text = text_of(value);
    if (!text) return std::nullopt;
    texts.push_back(std::move(*text));
    return texts;
  }
  for (const json& one : value) {
    auto text = text_of(one);
    if (!text) return std::nullopt;
    texts.push_back(std::move(*text));
  }
  return texts;
}

bool is_account_number(std::string_view text) {
  return text.size() == 12 &&
         std::all_of(text.begin(), text.end(), [](char c) { return c >= '0' && c <= '9'; });
}

// "*", "123456789012", "arn:aws:iam::123456789012:root" or ":user/path/alice". Wildcards match no
// part of a principal.
Result<PolicyPrincipal> read_aws_principal(std::string_view text) {
  using Kind = PolicyPrincipal::Kind;
  if (text == "*") return PolicyPrincipal{Kind::kEverybody, {}, {}};
  if (is_account_number(text)) return PolicyPrincipal{Kind::kAccount, std::string(text), {}};
  const auto bad = [name = std::string(text)] {
    return wrong_document("Invalid principal in policy: " + name);
  };
  if (!text.starts_with("arn:aws") || text.find_first_of("*?") != std::string_view::npos)
    return bad();
  std::string_view part[5];
  for (std::string_view& one : part) {
    const size_t colon = text.find(':');
    if (colon == std::string_view::npos) return bad();
    one = text.substr(0, colon);
    text.remove_prefix(colon + 1);
  }
  const std::string_view service = part[2], account = part[4];
  if ((service != "iam" && service != "sts") || !part[3].empty() || account.empty() || text.empty())
    return bad();
  PolicyPrincipal principal{Kind::kAccount, std::string(account), {}};
  if (text == "root") return principal;
  // "role/path/backup", "assumed-role/backup/SESSION": policy.cpp tells them from users.
  principal.user = text.starts_with("user/") ? text.substr(text.rfind('/') + 1) : text;
  return principal;
}

Result<std::vector<PolicyPrincipal>> read_principals(const json& value) {
  using Kind = PolicyPrincipal::Kind;
  std::vector<PolicyPrincipal> principals;
  if (value.is_string() && value.get_ref<const std::string&>() == "*") {
    principals.push_back({Kind::kEverybody, {}, {}});
    return principals;
  }
  if (!value.is_object() || value.empty()) return wrong_document("Invalid principal in policy");
  for (const auto& [kind, named] : value.items()) {
    const auto names = texts_of(named);
    if (!names || names->empty()) return wrong_document("Invalid principal in policy");
    for (const std::string& name : *names) {
      PolicyPrincipal principal;
      principal.name = name;
      if (kind == "AWS") {
        TRY(principal, read_aws_principal(name));
      } else if (kind == "CanonicalUser") {
        principal.kind = Kind::kUser;
      } else if (kind == "Federated") {
        principal.kind = Kind::kFederated;
      } else if (kind != "Service") {
        return wrong_document("Invalid principal in policy: " + kind);
      }
      principals.push_back(std::move(principal));
    }
  }
  return principals;
}

Result<Texts> read_actions(const json& value) {
  auto names = texts_of(value);
  if (!names || names->empty()) return wrong_document("Policy has invalid action");
  Texts actions;
  for (const std::string& name : *names) {
    if (name != "*" && name.find(':') == std::string::npos)
      return wrong_document("Policy has invalid action: " + name);
    TRY(Pattern pattern, read_pattern(lower(name), true, false));
    actions.push_back(std::move(pattern.text));
  }
  return actions;
}

// AWS has other partitions for China and governments: here they are one.
std::string in_our_partition(std::string arn) {
  for (std::string_view other : {"arn:aws-cn:", "arn:aws-us-gov:"})
    if (arn.starts_with(other)) return "arn:aws:" + arn.substr(other.size());
  return arn;
}

Result<std::vector<Pattern>> read_resources(const json& value, bool variables) {
  auto arns = texts_of(value);
  if (!arns || arns->empty()) return wrong_document("Policy has invalid resource");
  std::vector<Pattern> resources;
  for (std::string& arn : *arns) {
    if (!arn.starts_with("arn:") && arn != "*")
      return wrong_document("Policy has invalid resource: " + arn +
                            " is not an ARN such as arn:aws:s3:::BUCKET/*");
    TRY(Pattern pattern, read_pattern(in_our_partition(std::move(arn)), true, variables));
    resources.push_back(std::move(pattern));
  }
  return resources;
}

Result<std::vector<Condition>> read_conditions(const json& value, bool variables) {
  if (!value.is_object()) return wrong_document("Invalid policy syntax.");
  std::vector<Condition> conditions;
  for (const auto& [test, keys] : value.items()) {
    if (!keys.is_object()) return wrong_document("Invalid policy syntax.");
    for (const auto& [key, wanted] : keys.items()) {
      const auto values = texts_of(wanted);
      if (!values) return wrong_document("Invalid policy syntax.");
      TRY(Condition condition, Condition::read(test, key, *values, variables));
      conditions.push_back(std::move(condition));
    }
  }
  return conditions;
}

Status read_field(PolicyStatement& statement, const std::string& name, const json& value,
                  bool variables) {
  if (name == "Sid") {
    if (!value.is_string()) return wrong_document("Invalid policy syntax.");
    statement.sid = value.get_ref<const std::string&>();
  } else if (name == "Effect") {
    const std::string effect = text_of(value).value_or("");
    if (effect != "Allow" && effect != "Deny") return wrong_document("Invalid effect: " + effect);
    statement.allow = effect == "Allow";
  } else if (name == "Principal" || name == "NotPrincipal") {
    statement.not_principal = name.starts_with("Not");
    TRY(statement.principals, read_principals(value));
  } else if (name == "Action" || name == "NotAction") {
    statement.not_action = name.starts_with("Not");
    TRY(statement.actions, read_actions(value));
  } else if (name == "Resource" || name == "NotResource") {
    statement.not_resource = name.starts_with("Not");
    TRY(statement.resources, read_resources(value, variables));
  } else if (name == "Condition") {
    TRY(statement.conditions, read_conditions(value, variables));
  } else {
    return wrong_document("Unknown field " + name);
  }
  return {};
}

// A trust policy is about the role that has it.
Status name_resource(json& statement) {
  if (!statement.is_object()) return {};
  if (statement.contains("Resource") || statement.contains("NotResource"))
    return wrong_document("Has prohibited field Resource");
  statement["Resource"] = "*";
  return {};
}

Result<PolicyStatement> read_statement(const json& value, bool variables) {
  if (!value.is_object()) return wrong_document("Invalid policy syntax.");
  if (!value.contains("Effect")) return missing("Effect");
  for (const char* field : {"Principal", "Action", "Resource"}) {
    const bool plain = value.contains(field), contrary = value.contains(std::string("Not") + field);
    if (plain && contrary)
      return wrong_document("Statement/policy already has instance of " + std::string(field));
    if (!plain && !contrary && field != std::string_view("Principal")) return missing(field);
  }
  PolicyStatement statement;
  for (const auto& [name, field] : value.items()) {
    TRY_STATUS(read_field(statement, name, field, variables));
  }
  return statement;
}

// Whether variables mean something.
Result<bool> read_version(const json& root) {
  if (!root.contains("Version")) return false;
  const std::string version = text_of(root["Version"]).value_or("");
  if (version == kVersionWithVariables) return true;
  if (version == kVersionBefore) return false;
  return wrong_document("The policy must contain a valid version string");
}

Result<Policy> read_document(std::string_view document, bool trust) {
  if (document.size() > kPolicyBytesMax)
    return wrong_document("Policy exceeds the maximum allowed document size.");
  TRY(const json root, read_json(document));
  for (const auto& [name, value] : root.items())
    if (name != "Version" && name != "Id" && name != "Statement")
      return wrong_document("Unknown field " + name);
  TRY(const bool variables, read_version(root));
  const auto listed = root.find("Statement");
  if (listed == root.end()) return missing("Statement");
  const json one = listed->is_array() ? json() : json::array({*listed});
  const json& all = listed->is_array() ? *listed : one;
  if (all.empty()) return wrong_document("Could not parse the policy: Statement is empty!");
  std::vector<PolicyStatement> statements;
  for (const json& value : all) {
    json full = value;
    if (trust) {
      TRY_STATUS(name_resource(full));
    }
    TRY(PolicyStatement statement, read_statement(full, variables));
    statement.number = statements.size() + 1;
    statements.push_back(std::move(statement));
  }
  return Policy(std::move(statements));
}

}  // namespace

Result<Policy> Policy::read(std::string_view document) { return read_document(document, false); }

Result<Policy> Policy::read_trust(std::string_view document) {
  TRY(Policy policy, read_document(document, true));
  for (const PolicyStatement& statement : policy.statements()) {
    if (statement.principals.empty()) return missing("Principal");
    for (const std::string& action : statement.actions)
      if (!action.starts_with("sts:"))
        return wrong_document("AssumeRole policy may only specify STS AssumeRole actions.");
  }
  return policy;
}

}  // namespace covey
