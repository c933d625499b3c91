// What users, groups, roles, policies and providers have in common: names, paths, ARNs, tags,
// pages.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "s3gw/iam/api.h"

namespace covey {

// How a kind is called in parameters and answers: "User", "Group", "Role", "Policy".
std::string_view word_of(IamKind kind);

// ---- what requests say

// Letters, digits and +=,.@_-. Errors: kValidationError, which names the parameter.
Status check_name(std::string_view parameter, std::string_view name);
// The name of something to be made, from the parameter of its kind ("UserName").
Result<std::string> read_new_name(const IamCall& call, IamKind kind);
// "/" where none was sent.
Result<std::string> read_path(const IamCall& call, std::string_view parameter = "Path");
// What would bound a user's or a role's rights is not there: nobody may think that it holds.
Status refuse_boundary(const IamCall& call);
// Of a policy for users, groups, roles and sessions. Errors: kMalformedPolicyDocument.
Status check_document(std::string_view document);
// Adds those of the request; a key that is there gets the new value.
Status add_tags(const IamCall& call, rows::IamRow& row);
void remove_tags(const IamCall& call, rows::IamRow& row);

// ---- what is there

// nullptr: nothing has this ARN.
IamRef find_by_arn(const Iam& iam, IamKind kind, std::string_view arn);
// A row for what is made now, with an id of its own; the account is the caller's, but users and
// roles are accounts of their own.
rows::IamRow new_row(const IamCall& call, IamKind kind, std::string name, std::string path);
// The one that the request names in the parameter of its kind; of users the caller, where it names
// none. Errors: kNoSuchEntity.
Result<rows::IamRow> find_named(const IamCall& call, IamKind kind);

std::string arn_of_user(const IamCall& call, const std::string& id);
// "arn:aws:sts::123456789012:assumed-role/backup/nightly"; `role` with its path.
std::string session_arn(std::string_view role_id, std::string_view role, std::string_view session);

// ---- answers

// <Path>, <UserName>, <UserId>, <Arn>, <CreateDate>, as all kinds have them.
void write_common(XmlWriter& xml, IamKind kind, const rows::IamRow& row);
void write_tags(XmlWriter& xml, const rows::IamRow& row);
void write_entity(XmlWriter& xml, IamKind kind, const rows::IamRow& row);  // users and groups

// A part of a list, as MaxItems and Marker ask for it: entries are names, which pages go on after,
// and what to write. They are sorted here.
struct IamEntry {
  std::string name, xml;
};
Status write_page(IamCall& call, std::string_view list, std::vector<IamEntry> entries);
// <member>NAME</member> each.
Status write_names(IamCall& call, std::string_view list, const std::vector<std::string>& names);

// ---- changes, which Accounts checks and stores

Task<Status> keep(IamCall& call, IamKind kind, rows::IamRow row);
Task<Status> keep_new(IamCall& call, IamKind kind, rows::IamRow row);
Task<Status> delete_entity(IamCall& call, IamKind kind, rows::IamRow row);
// UpdateUser and UpdateGroup.
Task<Status> update_named(IamCall& call, IamKind kind);

}  // namespace covey
