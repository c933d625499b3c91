#include "s3gw/iam/cluster_rights.h"

#include <algorithm>

#include "s3gw/iam/entity.h"

namespace covey {
namespace {

bool document_administers(std::string_view document) {
  const auto policy = Policy::read(document);
  return policy && policy->administers();
}

bool holder_administers(const IamCall& call, const std::string& id) {
  const auto policies = call.deps.policies.of(id);
  return policies && std::any_of(policies->begin(), policies->end(),
                                 [](const auto& named) { return named.second.administers(); });
}

bool managed_administers(const IamCall& call, const std::string& arn) {
  const IamRef row = find_by_arn(call.deps.iam, IamKind::kPolicy, arn);
  if (!row) return document_administers(call.deps.iam.document(arn));  // ready-made
  // Any version can become the default.
  return std::any_of(row->versions().begin(), row->versions().end(),
                     [](const auto& version) { return document_administers(version.document()); });
}

bool touches_cluster_rights(const IamCall& call) {
  if (document_administers(call.text("PolicyDocument"))) return true;
  if (call.has("PolicyArn") && managed_administers(call, call.text("PolicyArn"))) return true;
  const auto kinds = {IamKind::kUser, IamKind::kGroup, IamKind::kRole};
  return std::any_of(kinds.begin(), kinds.end(), [&call](IamKind kind) {
    if (!call.has(std::string(word_of(kind)) + "Name")) return false;
    const auto holder = find_named(call, kind);
    return holder && holder_administers(call, holder->id());
  });
}

bool group_administers(const IamCall& call, const rows::IamRow& group) {
  const auto members = call.deps.iam.linked(Iam::Link::kGroup, group.name());
  return std::any_of(members.begin(), members.end(),
                     [&call](const std::string& id) { return holder_administers(call, id); });
}

// A policy that denies "*" does not name covey:, yet it limits the administrators who have it.
bool changes_their_policy(const IamCall& call, std::string_view action) {
  if (action.ends_with("GroupPolicy")) {
    const auto group = find_named(call, IamKind::kGroup);
    return group && group_administers(call, *group);
  }
  if (!action.ends_with("PolicyVersion")) return false;
  const auto groups = call.deps.iam.list(IamKind::kGroup);
  for (const std::string& id : call.deps.iam.linked(Iam::Link::kPolicy, call.text("PolicyArn"))) {
    if (holder_administers(call, id)) return true;
    for (const IamRef& group : groups)
      if (group->id() == id && group_administers(call, *group)) return true;
  }
  return false;
}

// A key has all rights of its user, also those that the sender's session was denied.
bool escapes_session(const IamCall& call, std::string_view action) {
  return action == "CreateAccessKey" && !call.has("UserName") && call.who().session &&
         holder_administers(call, call.who().user_id);
}

}  // namespace

Status check_cluster_rights(const IamCall& call, std::string_view action) {
  if (!touches_cluster_rights(call) && !changes_their_policy(call, action) &&
      !escapes_session(call, action))
    return {};
  if (decide_service(*call.call.asker, "covey:ManageUsers", "*").allowed()) return {};
  return s3_error(
      S3Code::kAccessDenied,
      "This request affects permissions for covey: actions, so it requires covey:ManageUsers. An "
      "operator can grant that on any node: covey user policy put USER covey-admin");
}

}  // namespace covey
