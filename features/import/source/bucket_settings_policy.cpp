#include "features/import/source/bucket_settings_policy.h"

#include "features/import/source/minio_json.h"
#include "features/import/source/minio_policy.h"
#include "store/policy/policy.h"

namespace covey {
namespace {

// MinIO asks for the first action also where AWS asks for the second.
constexpr std::pair<std::string_view, std::string_view> kAlsoMeant[] = {
    {"s3:GetObjectVersion", "s3:GetObject"},
    {"s3:GetObject", "s3:GetObjectVersion"},
    {"s3:DeleteObject", "s3:DeleteObjectVersion"},
    {"s3:ListBucket", "s3:ListBucketVersions"},
    {"s3:GetObjectTagging", "s3:GetObjectVersionTagging"},
    {"s3:PutObjectTagging", "s3:PutObjectVersionTagging"},
    {"s3:DeleteObjectTagging", "s3:DeleteObjectVersionTagging"},
};
// In MinIO these give an unsigned request nothing by themselves.
constexpr std::string_view kIdleInMinio[] = {"s3:DeleteObjectVersion", "s3:GetObjectVersionTagging",
                                             "s3:PutObjectVersionTagging",
                                             "s3:DeleteObjectVersionTagging"};

bool names_everybody(const nlohmann::json& principal) {
  const auto& named = principal.is_object() ? foreign_field(principal, "AWS") : principal;
  return std::ranges::count(foreign_texts(named), "*") > 0;
}

void add_minio_meanings(nlohmann::json& statement) {
  const char* field = statement.contains("Action") ? "Action" : "NotAction";
  std::vector<std::string> actions = foreign_texts(statement[field]);
  if (statement["Effect"] == "Allow" && statement.contains("Action"))
    for (std::string_view idle : kIdleInMinio) std::erase(actions, idle);
  for (const auto& [asked, also] : kAlsoMeant)
    if (std::ranges::count(actions, asked) > 0 && std::ranges::count(actions, also) == 0)
      actions.emplace_back(also);
  statement[field] = actions;
}

class BucketPolicyCarrier {
 public:
  explicit BucketPolicyCarrier(const OldBucketPolicy& old) : old_(old) {}

  std::optional<std::string> run() {
    const nlohmann::json given = parse_foreign(old_.document);
    const nlohmann::json& listed = foreign_field(given, "Statement");
    if (!given.is_object()) remarks.insert("not imported because it is not valid JSON");
    // Only this version has variables.
    variables_ = old_.minio || json_text(given, "Version") == "2012-10-17";
    const nlohmann::json all = listed.is_object() ? nlohmann::json::array({listed}) : listed;
    if (all.is_array())
      for (const nlohmann::json& statement : all) carry(statement);
    if (const auto policy = Policy::read(document(carried_));
        policy && old_.restricted && policy->is_public()) {
      remarks.insert(
          "no Allow statements are imported because the bucket's public access block restricts "
          "public policies");
      lost_denial_ = true;
    }
    nlohmann::json statements = nlohmann::json::array();
    for (const nlohmann::json& statement : carried_)
      if (!lost_denial_ || json_text(statement, "Effect") != "Allow")
        statements.push_back(statement);
    if (statements.empty()) return std::nullopt;
    if (!old_.minio && statements == all && fits(std::string(old_.document)))
      return std::string(old_.document);
    if (fits(document(statements))) return document(statements);
    remarks.insert("not imported because it would be larger than 20 KiB");
    return std::nullopt;
  }

  PolicyRemarks remarks;

 private:
  std::string document(const nlohmann::json& statements) const {
    return variables_ ? policy_document(statements) : R"({"Statement":)" + statements.dump() + "}";
  }
  // What PutBucketPolicy checks. No statement names a user.
  bool fits(const std::string& text) const {
    const auto policy = Policy::read(text);
    return policy && check_bucket_policy(*policy, old_.bucket);
  }
  bool fits_alone(const nlohmann::json& statement) const {
    return fits(document(nlohmann::json::array({statement})));
  }

  void lose_denial() {
    remarks.insert(
        "a Deny statement cannot be imported, so all Allow statements are omitted too. That Deny "
        "statement will no longer apply to the bucket owner");
    lost_denial_ = true;
  }

  void carry(const nlohmann::json& given) {
    const bool allow = json_text(given, "Effect") == "Allow";
    if (!names_everybody(foreign_field(given, "Principal"))) {
      if (old_.minio)
        return void(
            remarks.insert("a statement for specific users is omitted; MinIO also ignores it"));
      if (!allow) return lose_denial();
      return void(
          remarks.insert("an Allow statement for users of the source store is omitted. Grant "
                         "permissions with `covey bucket allow`"));
    }
    std::optional<nlohmann::json> statement = given;
    if (old_.minio) statement = carry_minio_statement(given, true, remarks);
    if (!statement) return;
    if (old_.minio) add_minio_meanings(*statement);
    if (old_.minio || foreign_texts(foreign_field(given["Principal"], "AWS")).size() > 1 ||
        given["Principal"].size() > 1)
      (*statement)["Principal"] = {{"AWS", nlohmann::json::array({"*"})}};
    if (!allow) remark_on_denial(*statement);
    if (fits_alone(*statement)) return carried_.push_back(std::move(*statement));
    if (statement->contains("Action")) return carry_by_action(std::move(*statement), allow);
    if (!allow) return lose_denial();
    remarks.insert("an unsupported Allow statement is omitted");
  }

  void remark_on_denial(const nlohmann::json& statement) {
    if (old_.minio) {
      remarks.insert(
          "a Deny statement will also apply to access keys that were not imported from MinIO. In "
          "MinIO it applies only to unsigned requests");
    } else if (statement.contains("Condition")) {
      remarks.insert(
          "a Deny statement has conditions. Check that the applications still satisfy the policy "
          "in this cluster");
    }
  }

  // Covey refuses an action that fits neither the resources nor the conditions of its statement.
  void carry_by_action(nlohmann::json statement, bool allow) {
    nlohmann::json plain = statement;
    plain.erase("Condition");
    std::vector<std::string> as_given, unconditional;
    for (const std::string& action : foreign_texts(statement["Action"])) {
      statement["Action"] = plain["Action"] = action;
      if (fits_alone(statement)) {
        as_given.push_back(action);
      } else if (fits_alone(plain)) {
        remarks.insert("a condition on " + foreign_name(action) + " cannot be imported, so " +
                       (allow ? "the Allow statement for that action is omitted"
                              : "the Deny statement for that action applies unconditionally"));
        if (!allow) unconditional.push_back(action);
      } else if (!old_.minio && !allow) {
        lose_denial();
      } else if (!old_.minio) {
        remarks.insert("an unsupported Allow statement for " + foreign_name(action) +
                       " is omitted");
      }
    }
    statement["Action"] = as_given;
    plain["Action"] = unconditional;
    if (!as_given.empty()) carried_.push_back(std::move(statement));
    if (!unconditional.empty()) carried_.push_back(std::move(plain));
  }

  const OldBucketPolicy& old_;
  bool variables_ = true;
  nlohmann::json carried_ = nlohmann::json::array();
  bool lost_denial_ = false;  // no Allow may come
};

}  // namespace

std::optional<std::string> carry_bucket_policy(const OldBucketPolicy& old,
                                               std::vector<std::string>& notes) {
  BucketPolicyCarrier carrier(old);
  std::optional<std::string> document = carrier.run();
  for (const std::string& remark : carrier.remarks)
    notes.push_back("Bucket policy: " + remark + ".");
  return document;
}

}  // namespace covey
