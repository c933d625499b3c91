// A policy in AWS's language, read once and asked for every key. Pure.
// Source: AWS, "IAM JSON policy element reference" and "Policy evaluation logic", IAM user guide;
// "Policies and permissions in Amazon S3", S3 user guide.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"
#include "store/policy/condition.h"
#include "store/policy/context.h"
#include "store/policy/pattern.h"

namespace covey {

struct PolicyPrincipal {
  enum class Kind : uint8_t {
    kEverybody,  // also who did not sign
    // `name` is its number, and `user` the name of its user where one was written. Ceph's tenants
    // and Amazon's own have other names than numbers: nobody here has these.
    kAccount,
    kUser,       // `name`: a user's id
    kFederated,  // `name`: the ARN of a provider of identities
    kService,    // none asks here
  };
  Kind kind = Kind::kService;
  std::string name, user;
};

struct PolicyStatement {
  std::string sid;    // may be empty
  size_t number = 1;  // from 1
  bool allow = false;
  // The contrary of what is listed.
  bool not_principal = false, not_action = false, not_resource = false;
  std::vector<PolicyPrincipal> principals;  // empty: of a user's own policy
  std::vector<std::string> actions;         // in lower case, wildcards compiled
  std::vector<Pattern> resources;           // ARNs
  std::vector<Condition> conditions;        // all must hold
};

class Policy {
 public:
  explicit Policy(std::vector<PolicyStatement> statements) : statements_(std::move(statements)) {}
  // Errors: kInvalid, with AWS's words for what is wrong with the document.
  static Result<Policy> read(std::string_view document);
  // The same of a role's trust policy, which says who may take the role, and names no resource.
  static Result<Policy> read_trust(std::string_view document);
  // Of a document that was stored once: one that cannot be read denies everything.
  static Policy stored(std::string_view document);

  struct Ruling {
    enum class Answer : uint8_t { kNothing, kAllow, kDeny };
    Answer answer = Answer::kNothing;
    // What decided; nullptr with kDeny: the policy cannot be read, or asks for too much comparing.
    const PolicyStatement* by = nullptr;
    // The object's tags may lead to another answer.
    bool wants_tags = false;
  };
  // A statement that denies decides, wherever it stands.
  Ruling ask(const PolicyQuestion& question) const;

  // It allows something to everybody, whoever that is. Source: AWS, "The meaning of 'public'".
  bool is_public() const;
  // It names covey: actions, which administer the cluster. Only such a policy can allow them.
  bool administers() const;
  bool readable() const { return readable_; }
  const std::vector<PolicyStatement>& statements() const { return statements_; }

 private:
  std::vector<PolicyStatement> statements_;
  bool readable_ = true;
};

// What may not be set although it can be read. Errors: kInvalid, with AWS's words.
Status check_bucket_policy(const Policy& policy, std::string_view bucket);
Status check_user_policy(const Policy& policy);

}  // namespace covey
