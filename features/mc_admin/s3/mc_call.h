// McCall: one request of MinIO's admin API, and what its sender administers.
//
// MinIO has one root, who owns all buckets. Here the root is the sender's user, or the root that
// the sender's key names. A request sees only that root's users, groups and policies.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "s3gw/ops/call.h"

namespace covey {

using McJson = nlohmann::json;
using McReply = Task<Result<McJson>>;  // null: the answer has no body

// An error with one of MinIO's codes, by which its clients decide. kNotFound is a 404, else a 400.
std::unexpected<Error> mc_error(ErrorCode code, std::string_view name, std::string message);
inline constexpr std::string_view kMcCodePrefix = "XMinio";
std::unexpected<Error> mc_invalid(std::string message);

struct McCall {
  Call& call;
  Accounts& accounts;
  std::string root;  // a user's id
  McJson body;

  std::string param(std::string_view name) const { return call.param_or_empty(name); }
  std::vector<std::string> params(std::string_view name) const;

  // All users, groups or policies of the root, who is not among the users.
  std::vector<IamRef> all(IamKind kind) const;
  // The name by which clients know it.
  std::string name_of(const rows::IamRow& row) const;
  IamRef find(IamKind kind, std::string_view name) const;  // null: there is none
  Result<IamRef> get(IamKind kind, std::string_view name) const;
  // A row that is not stored yet. A group or policy gets a suffix if another root has the name.
  Result<rows::IamRow> make(IamKind kind, const std::string& name) const;

  // Of a user or a group.
  std::vector<std::string> policies_of(const rows::IamRow& row) const;
  std::vector<std::string> groups_of(const rows::IamRow& user) const;
  bool is_disabled(const rows::IamRow& row) const;
  // `status`: "enabled" or "disabled".
  Task<Status> set_status(std::string id, std::string status);
  // Deletes a user, group or policy with all that belongs to it.
  Task<Status> remove(IamKind kind, IamRef row, std::string code_if_in_use);
};

// A policy for Covey, from one that was written for MinIO. `account`: as for carry_minio_policy().
Result<std::string> read_mc_policy(const McJson& given, std::string_view account,
                                   std::string_view name);

McReply mc_add_user(McCall& mc);
McReply mc_remove_user(McCall& mc);
McReply mc_set_user_status(McCall& mc);
McReply mc_user_info(McCall& mc);
McReply mc_list_users(McCall& mc);

McReply mc_update_group(McCall& mc);
McReply mc_set_group_status(McCall& mc);
McReply mc_group_info(McCall& mc);
McReply mc_list_groups(McCall& mc);

McReply mc_add_policy(McCall& mc);
McReply mc_remove_policy(McCall& mc);
McReply mc_policy_info(McCall& mc);
McReply mc_list_policies(McCall& mc);
McReply mc_attach_policies(McCall& mc);
McReply mc_detach_policies(McCall& mc);
McReply mc_set_policies(McCall& mc);
McReply mc_policy_entities(McCall& mc);

McReply mc_add_service_account(McCall& mc);
McReply mc_update_service_account(McCall& mc);
McReply mc_delete_service_account(McCall& mc);
McReply mc_service_account_info(McCall& mc);
McReply mc_list_service_accounts(McCall& mc);
McReply mc_list_access_keys(McCall& mc);

}  // namespace covey
