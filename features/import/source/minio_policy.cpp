#include "features/import/source/minio_policy.h"

#include "base/core/limits.h"
#include "features/import/source/minio_json.h"
#include "store/policy/names.h"
#include "store/policy/policy.h"

namespace covey {
namespace {

using PolicyJson = nlohmann::json;
using PolicyTexts = std::vector<std::string>;

constexpr std::string_view kS3Arn = "arn:aws:s3:::";
constexpr const char* kServerInfo = "admin:ServerInfo";
// MinIO fills in these variables, and Covey knows their values. Any other "${" is plain text.
constexpr std::string_view kMinioVariables =
    "aws:username aws:userid aws:SourceIp aws:Referer aws:UserAgent aws:SecureTransport "
    "aws:CurrentTime aws:EpochTime s3:signatureversion s3:authType s3:x-amz-content-sha256";
// Covey has keys of these names, but gives them other values.
constexpr std::string_view kOtherValues = "aws:principaltype s3:locationconstraint";
// Without a value these are the empty text in MinIO. Covey does so only for MinIO's keys.
constexpr std::string_view kNeverAbsent =
    "aws:referer aws:useragent s3:versionid aws:username aws:userid";

bool wildcard_means(const std::string& pattern, std::string_view text) {
  size_t steps = kPolicyStepsMax;
  const auto read = read_pattern(pattern, true, false);
  return read && matches(read->text, text, steps);
}

std::string with_minio_variables(std::string_view text) {
  std::string out;
  for (size_t at = text.find("${"); at != std::string_view::npos; at = text.find("${")) {
    out += text.substr(0, at);
    text.remove_prefix(at + 2);
    const size_t end = text.find('}');
    out += end != std::string_view::npos && has_word(kMinioVariables, text.substr(0, end))
               ? "${"
               : "${$}{";
  }
  return out.append(text);
}

// ---- conditions

enum class CarriedAs : uint8_t { kItIs, kAlways, kNever, kUnknown };

CarriedAs judge_condition(const std::string& test, const std::string& key,
                          const PolicyTexts& values, bool unsigned_only) {
  const std::string lowered = lower(key);
  const bool negated = test.find("Not") != std::string::npos;
  const bool of_texts = test.find("String") != std::string::npos;
  // MinIO negates a test of several values as a whole, and AWS negates it for each value.
  if (negated && test.find(':') != std::string::npos) return CarriedAs::kUnknown;
  // Nobody from LDAP or OpenID comes, so no request has these keys.
  if (lowered.starts_with("jwt:") || lowered.starts_with("ldap:")) {
    if (test == "Null")
      return values == PolicyTexts{"true"} ? CarriedAs::kAlways : CarriedAs::kNever;
    if (!of_texts) return CarriedAs::kUnknown;
    return negated || test.starts_with("ForAllValues:") ? CarriedAs::kAlways : CarriedAs::kNever;
  }
  if (has_word(kOtherValues, lowered) || test.ends_with("BinaryEquals")) return CarriedAs::kUnknown;
  // For a key without a value these two fail in MinIO, and hold here.
  if ((test == "NumericNotEquals" || test == "DateNotEquals") && !lowered.ends_with("time"))
    return CarriedAs::kUnknown;
  if (unsigned_only && has_word(kNeverAbsent, lowered)) {
    auto means_empty = [](const std::string& one) { return wildcard_means(one, ""); };
    if (test == "Null" || std::ranges::any_of(values, means_empty)) return CarriedAs::kUnknown;
  }
  return Condition::read(test, key, values, true) ? CarriedAs::kItIs : CarriedAs::kUnknown;
}

// False: the statement is left out.
bool carry_conditions(const PolicyJson& conditions, bool unsigned_only, PolicyJson& carried,
                      PolicyRemarks& remarks) {
  const bool allow = carried["Effect"] == "Allow";
  if (!conditions.is_object()) return conditions.is_null() || !allow;
  for (const auto& [test, keys] : conditions.items()) {
    if (!keys.is_object() && allow) return false;
    for (const auto& [key, given] : keys.items()) {
      PolicyTexts values = foreign_texts(given);
      for (std::string& value : values) value = with_minio_variables(value);
      const CarriedAs fate = judge_condition(test, key, values, unsigned_only);
      if (fate == CarriedAs::kNever) {
        remarks.insert("a statement for LDAP or OpenID users is omitted");
        return false;
      }
      if (fate == CarriedAs::kUnknown) {
        remarks.insert(
            "the condition " + foreign_name(test + " " + key) + " cannot be imported, so " +
            (allow ? "the Allow statement is omitted" : "the Deny statement applies without it"));
        if (allow) return false;
      }
      if (fate != CarriedAs::kItIs) continue;
      carried["Condition"][test][key] = values;
      if (lower(key) == "aws:sourceip")
        remarks.insert("Covey takes aws:SourceIp from the connection and ignores X-Forwarded-For");
    }
  }
  return true;
}

// ---- actions and resources

bool is_s3_action_here(const std::string& pattern) {
  const std::string lowered = lower(pattern);
  for (const ActionNames& list : kPolicyActions)
    for (std::string_view rest = list.names; !rest.empty();)
      if (wildcard_means(lowered, "s3:" + lower(take_item(rest, ' ')))) return true;
  return false;
}

// Only those of S3. "*" would mean IAM here too.
PolicyTexts carry_actions(const PolicyJson& given, PolicyRemarks& remarks) {
  PolicyTexts actions;
  for (std::string& action : foreign_texts(given)) {
    if (action == "*") action = "s3:*";
    if (!action.starts_with("s3:")) continue;
    if (is_s3_action_here(action)) {
      actions.push_back(std::move(action));
    } else {
      remarks.insert("Covey does not support the action " + foreign_name(action));
    }
  }
  return actions;
}

PolicyTexts carry_resources(const PolicyJson& given) {
  PolicyTexts resources;
  for (const std::string& resource : foreign_texts(given)) {
    if (resource == "*") resources.push_back(std::string(kS3Arn) + "*");
    if (resource.starts_with(kS3Arn)) resources.push_back(with_minio_variables(resource));
  }
  return resources;
}

// False: the statement is left out.
bool carry_subjects(const PolicyJson& statement, PolicyJson& carried, PolicyRemarks& remarks) {
  const bool allow = carried["Effect"] == "Allow";
  auto has = [&statement](const char* name) { return !foreign_field(statement, name).empty(); };
  if ((has("Action") && has("NotAction")) || (has("Resource") && has("NotResource"))) {
    remarks.insert(allow ? "an Allow statement that combines Action with NotAction or Resource "
                           "with NotResource is omitted"
                         : "a Deny statement that combines Action with NotAction or Resource with "
                           "NotResource applies without the exceptions");
    if (allow) return false;
  }
  const char* of_actions = has("Action") ? "Action" : "NotAction";
  PolicyTexts actions = carry_actions(foreign_field(statement, of_actions), remarks);
  if (actions.empty() && (has("Action") || (allow && !has("NotAction")))) return false;
  if (actions.empty()) {
    carried["Action"] = PolicyTexts{"s3:*"};
  } else {
    carried[of_actions] = actions;
  }
  const char* of_resources = has("Resource") ? "Resource" : "NotResource";
  const PolicyTexts resources = carry_resources(foreign_field(statement, of_resources));
  if (resources.empty() && (has("Resource") || allow)) return false;
  if (resources.empty()) {
    carried["Resource"] = PolicyTexts{std::string(kS3Arn) + "*"};
  } else {
    carried[of_resources] = resources;
  }
  return true;
}

// Anything but "Allow" denies.
PolicyJson begin_statement(const PolicyJson& statement) {
  return {{"Effect", json_text(statement, "Effect") == "Allow" ? "Allow" : "Deny"}};
}

// `mc admin info` is the only part of MinIO's admin API that is here.
std::optional<PolicyJson> carry_server_info(const PolicyJson& statement, CarriedPolicy& policy) {
  PolicyJson carried = begin_statement(statement);
  bool meant = false;
  for (const std::string& action : foreign_texts(foreign_field(statement, "Action"))) {
    meant |= wildcard_means(action, kServerInfo);
    policy.administers_minio |= carried["Effect"] == "Allow" && !action.starts_with("s3:") &&
                                !action.starts_with("sts:") && action != kServerInfo;
  }
  if (!meant ||
      !carry_conditions(foreign_field(statement, "Condition"), false, carried, policy.remarks))
    return std::nullopt;
  carried["Action"] = kServerInfo;
  carried["Resource"] = "*";
  return carried;
}

// Keeps an Allow to S3, and to the buckets of one account.
void confine(PolicyJson& statement, std::string_view account) {
  if (statement["Effect"] != "Allow") return;
  if (statement.contains("NotAction"))
    for (const char* other : {"admin:*", "iam:*", "sqs:*", "sts:*"})
      statement["NotAction"].push_back(other);
  if (!account.empty()) statement["Condition"]["StringEquals"]["s3:ResourceAccount"] = account;
}

bool is_good_user_policy(const std::string& document) {
  const auto policy = Policy::read(document);
  return policy && check_user_policy(*policy);
}

}  // namespace

std::string policy_document(const nlohmann::json& statements) {
  return R"({"Version":"2012-10-17","Statement":)" + statements.dump() + "}";
}

std::optional<nlohmann::json> carry_minio_statement(const nlohmann::json& statement,
                                                    bool unsigned_only, PolicyRemarks& remarks) {
  constexpr std::string_view kFields =
      "Sid Effect Principal Action NotAction Resource NotResource Condition";
  PolicyJson carried = begin_statement(statement);
  for (const auto& [name, value] : statement.items()) {
    if (has_word(kFields, name)) continue;
    const bool allow = carried["Effect"] == "Allow";
    remarks.insert(
        "the field " + foreign_name(name) + " is not supported, so " +
        (allow ? "the Allow statement is omitted" : "the Deny statement applies without it"));
    if (allow) return std::nullopt;
  }
  if (!carry_subjects(statement, carried, remarks) ||
      !carry_conditions(foreign_field(statement, "Condition"), unsigned_only, carried, remarks))
    return std::nullopt;
  if (std::string sid = json_text(statement, "Sid"); !sid.empty()) carried["Sid"] = sid;
  return carried;
}

CarriedPolicy carry_minio_policy(std::string_view document, std::string_view account) {
  CarriedPolicy policy;
  const PolicyJson given = parse_foreign(document);
  const PolicyJson& listed = foreign_field(given, "Statement");
  PolicyJson statements = PolicyJson::array();
  if (listed.is_array())
    for (const PolicyJson& statement : listed) {
      if (auto info = carry_server_info(statement, policy)) statements.push_back(std::move(*info));
      auto carried = carry_minio_statement(statement, false, policy.remarks);
      if (!carried) continue;
      confine(*carried, account);
      statements.push_back(std::move(*carried));
    }
  size_t bytes = policy_document(statements).size();
  for (size_t i = statements.size(); i-- > 0 && bytes > kPolicyBytesMax;) {
    if (statements[i]["Effect"] != "Allow") continue;
    bytes -= statements[i].dump().size() + 1;
    statements.erase(i);
    policy.remarks.insert(
        "the policy is larger than 20 KiB, so its last Allow statements are omitted. Split it in "
        "MinIO");
  }
  const bool readable = given.is_object() && (listed.is_array() || listed.is_null());
  if (readable && statements.empty()) return policy;
  policy.document = policy_document(statements);
  if (!readable || !is_good_user_policy(policy.document)) {
    policy.document = kDenyAllOfS3;
    policy.remarks.insert(
        "the policy cannot be parsed, so it is replaced with one that denies all access");
  }
  return policy;
}

}  // namespace covey
