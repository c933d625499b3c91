// UserPolicies: the policies by which an operator allows and forbids users something. They are in
// the control table "policies", so every node has all of them, parsed. Groups and roles have
// policies there, too, under their ids. Accounts changes them.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

#include "base/async/task.h"
#include "store/iam/ready_made.h"
#include "store/policy/policy.h"
#include "store/table/control.h"

namespace covey {

class Iam;  // store/iam/iam.h

inline constexpr const char* kPolicyTable = "policies";
std::string policy_row(std::string_view id, std::string_view name);

// The policies that apply to one user, by name. For policies of groups and managed policies the key
// is a description for operators.
using PolicySet = std::map<std::string, Policy>;

// The name of an access key's own policy in a PolicySet.
inline constexpr const char* kKeyPolicy = "the key's policy";

// A disabled user or group has an own policy that denies everything. Every release obeys a policy,
// and links carry it along. An import gives it the second name.
inline constexpr const char* kDisabledPolicies[] = {"covey-disabled", "disabled-in-minio"};
bool is_disabled(const PolicySet* policies);
// The own policy that denies everything to the sessions from before a certain time.
inline constexpr const char* kRevocationPolicy = "AWSRevokeOlderSessions";
// Whether it is that policy or one of kDisabledPolicies.
bool is_revocation_policy(std::string_view name);

// Whether a policy or a group can have this name.
bool is_iam_name(std::string_view name);
// Whether a user, group, role, key or session can have this policy. Errors: kInvalid.
Status check_user_document(std::string_view document);

class UserPolicies {
 public:
  // Both outlive it. Null `iam`: there are no groups and no managed policies.
  explicit UserPolicies(ControlTables& tables, Iam* iam = nullptr);

  // All policies that apply to a user or role: its own, managed ones, and those of its groups.
  // nullptr: none.
  std::shared_ptr<const PolicySet> of(std::string_view id) const;
  // Only the user's own policies. nullptr: none.
  std::shared_ptr<const PolicySet> own(std::string_view id) const;
  // The document of an own policy, as it was given.
  std::optional<std::string> document(std::string_view user_id, std::string_view name) const;

 private:
  using Sets = std::unordered_map<std::string, std::shared_ptr<const PolicySet>>;  // by id

  void reload(std::string_view row);
  void add_attached(std::string_view id, const std::string& before, PolicySet& all) const;

  ControlTables& tables_;
  const Iam* iam_;
  Sets sets_;
  mutable Sets joined_;  // a cache for of(), until something changes
};

}  // namespace covey
