// Iam: users, groups, roles, managed policies and providers of identities, in the control table
// "iam", so that every node has all of them. Access keys and the policies that belong to one user,
// group or role alone stand in tables of their own (store/objects/users/key_users.h,
// user_policies.h). Accounts changes all of them.
//
// A user has a row here only if IAM created the user, or has more data of the user than the access
// keys do.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/task.h"
#include "proto/iam.pb.h"
#include "store/policy/policy.h"
#include "store/table/control.h"

namespace covey {

enum class IamKind : uint8_t { kUser, kGroup, kRole, kPolicy, kProvider };
using IamRef = std::shared_ptr<const rows::IamRow>;

class Iam {
 public:
  // `tables` outlives it.
  explicit Iam(ControlTables& tables);

  // Users by their id, all others by their name, however it is written. nullptr: there is none.
  IamRef find(IamKind kind, std::string_view name) const;
  std::vector<IamRef> list(IamKind kind) const;  // by their names
  // How a user or a role is called; nullopt: neither has this id.
  std::optional<std::string> name_of(std::string_view id) const;

  // A policy that many may have, by its ARN: one of ours, or one that AWS has ready-made
  // (ready_made.h). Its document in force; empty: there is none.
  std::string document(std::string_view arn) const;

  // Links: which managed policies a user, group or role has, by ARN; which groups a user is in, by
  // name. Each is a row of its own, so that changes at the same time all count.
  enum class Link : uint8_t { kPolicy, kGroup };
  // What `id` has.
  std::vector<std::string> links(Link link, std::string_view id) const;
  // Who has `to`: ids.
  std::vector<std::string> linked(Link link, std::string_view to) const;

  // Called after something here changed, by whomever.
  void on_change(std::function<void()> watcher) { watchers_.push_back(std::move(watcher)); }

 private:
  void reload(std::string_view row_key);

  ControlTables& tables_;
  std::map<std::string, IamRef> rows_;  // by the keys of their rows
  std::set<std::string> links_;         // keys of rows: all that they say
  std::vector<std::function<void()>> watchers_;
};

inline constexpr const char* kIamTable = "iam";
// The keys of its rows. `name`: as for Iam::find().
std::string iam_key(IamKind kind, std::string_view name);
std::string iam_key(Iam::Link link, std::string_view id, std::string_view to);
std::string_view iam_noun(IamKind kind);  // "user"

inline constexpr int kPolicyVersionsMax = 5;
// Appends a version to a managed policy.
void add_policy_version(rows::IamRow& policy, std::string document, WallTime now, bool in_force);

// "arn:aws:iam::123456789012:role/path/name", by what a row says.
std::string iam_arn(IamKind kind, const rows::IamRow& row);

// The ARN of what operators call a policy: a managed one, else a ready-made one, or an ARN. Empty:
// there is none.
std::string policy_arn(const Iam& iam, std::string_view name);
// The shortest name for which policy_arn() gives this ARN.
std::string policy_label(const Iam& iam, const std::string& arn);
inline constexpr std::string_view kAwsPolicy = "arn:aws:iam::aws:policy/";

}  // namespace covey
