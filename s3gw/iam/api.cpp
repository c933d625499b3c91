#include "s3gw/iam/api.h"

#include <algorithm>

#include "base/core/limits.h"
#include "proto/protocol.h"
#include "s3gw/auth/sigv4.h"
#include "s3gw/iam/actions.h"
#include "s3gw/iam/cluster_rights.h"
#include "s3gw/ops/reply.h"

namespace covey {
namespace {

constexpr size_t kFormBytesMax = 256 * kKiB;
constexpr size_t kMembersMax = 100;

struct Service {
  std::string_view name, version, xml_namespace;
};
constexpr Service kSts = {"sts", "2011-06-15", "https://sts.amazonaws.com/doc/2011-06-15/"};
constexpr Service kIam = {"iam", "2010-05-08", "https://iam.amazonaws.com/doc/2010-05-08/"};

struct IamAction {
  std::string_view name;
  const Service* service;
  IamHandler handler;
  bool signed_by_token = false;  // the request carries its proof in a parameter
};
constexpr IamAction kActionTable[] = {
    {"AssumeRole", &kSts, assume_role},
    {"AssumeRoleWithWebIdentity", &kSts, assume_role_with_web_identity, true},
    {"GetCallerIdentity", &kSts, get_caller_identity},
    {"GetSessionToken", &kSts, get_session_token},

    {"CreateUser", &kIam, create_user},
    {"GetUser", &kIam, get_user},
    {"ListUsers", &kIam, list_users},
    {"UpdateUser", &kIam, update_user},
    {"DeleteUser", &kIam, delete_user},
    {"CreateAccessKey", &kIam, create_access_key},
    {"ListAccessKeys", &kIam, list_access_keys},
    {"UpdateAccessKey", &kIam, update_access_key},
    {"GetAccessKeyLastUsed", &kIam, get_access_key_last_used},
    {"DeleteAccessKey", &kIam, delete_access_key},
    {"CreateGroup", &kIam, create_group},
    {"GetGroup", &kIam, get_group},
    {"ListGroups", &kIam, list_groups},
    {"ListGroupsForUser", &kIam, list_groups_for_user},
    {"UpdateGroup", &kIam, update_group},
    {"DeleteGroup", &kIam, delete_group},
    {"AddUserToGroup", &kIam, add_user_to_group},
    {"RemoveUserFromGroup", &kIam, remove_user_from_group},
    {"CreateRole", &kIam, create_role},
    {"GetRole", &kIam, get_role},
    {"ListRoles", &kIam, list_roles},
    {"UpdateRole", &kIam, update_role},
    {"UpdateRoleDescription", &kIam, update_role_description},
    {"UpdateAssumeRolePolicy", &kIam, update_assume_role_policy},
    {"DeleteRole", &kIam, delete_role},
    {"PutUserPolicy", &kIam, put_own_policy<IamKind::kUser>},
    {"GetUserPolicy", &kIam, get_own_policy<IamKind::kUser>},
    {"ListUserPolicies", &kIam, list_own_policies<IamKind::kUser>},
    {"DeleteUserPolicy", &kIam, delete_own_policy<IamKind::kUser>},
    {"AttachUserPolicy", &kIam, attach_policy<IamKind::kUser>},
    {"DetachUserPolicy", &kIam, detach_policy<IamKind::kUser>},
    {"ListAttachedUserPolicies", &kIam, list_attached_policies<IamKind::kUser>},
    {"PutGroupPolicy", &kIam, put_own_policy<IamKind::kGroup>},
    {"GetGroupPolicy", &kIam, get_own_policy<IamKind::kGroup>},
    {"ListGroupPolicies", &kIam, list_own_policies<IamKind::kGroup>},
    {"DeleteGroupPolicy", &kIam, delete_own_policy<IamKind::kGroup>},
    {"AttachGroupPolicy", &kIam, attach_policy<IamKind::kGroup>},
    {"DetachGroupPolicy", &kIam, detach_policy<IamKind::kGroup>},
    {"ListAttachedGroupPolicies", &kIam, list_attached_policies<IamKind::kGroup>},
    {"PutRolePolicy", &kIam, put_own_policy<IamKind::kRole>},
    {"GetRolePolicy", &kIam, get_own_policy<IamKind::kRole>},
    {"ListRolePolicies", &kIam, list_own_policies<IamKind::kRole>},
    {"DeleteRolePolicy", &kIam, delete_own_policy<IamKind::kRole>},
    {"AttachRolePolicy", &kIam, attach_policy<IamKind::kRole>},
    {"DetachRolePolicy", &kIam, detach_policy<IamKind::kRole>},
    {"ListAttachedRolePolicies", &kIam, list_attached_policies<IamKind::kRole>},
    {"CreatePolicy", &kIam, create_policy},
    {"GetPolicy", &kIam, get_policy},
    {"ListPolicies", &kIam, list_policies},
    {"DeletePolicy", &kIam, delete_policy},
    {"CreatePolicyVersion", &kIam, create_policy_version},
    {"GetPolicyVersion", &kIam, get_policy_version},
    {"ListPolicyVersions", &kIam, list_policy_versions},
    {"SetDefaultPolicyVersion", &kIam, set_default_policy_version},
    {"DeletePolicyVersion", &kIam, delete_policy_version},
    {"ListEntitiesForPolicy", &kIam, list_entities_for_policy},
    {"CreateOpenIDConnectProvider", &kIam, create_provider},
    {"GetOpenIDConnectProvider", &kIam, get_provider},
    {"ListOpenIDConnectProviders", &kIam, list_providers},
    {"DeleteOpenIDConnectProvider", &kIam, delete_provider},
    {"AddClientIDToOpenIDConnectProvider", &kIam, add_client_id},
    {"RemoveClientIDFromOpenIDConnectProvider", &kIam, remove_client_id},
    {"UpdateOpenIDConnectProviderThumbprint", &kIam, update_thumbprints},
    {"TagUser", &kIam, tag<IamKind::kUser>},
    {"UntagUser", &kIam, untag<IamKind::kUser>},
    {"ListUserTags", &kIam, list_tags<IamKind::kUser>},
    {"TagRole", &kIam, tag<IamKind::kRole>},
    {"UntagRole", &kIam, untag<IamKind::kRole>},
    {"ListRoleTags", &kIam, list_tags<IamKind::kRole>},
    {"TagPolicy", &kIam, tag<IamKind::kPolicy>},
    {"UntagPolicy", &kIam, untag<IamKind::kPolicy>},
    {"ListPolicyTags", &kIam, list_tags<IamKind::kPolicy>},
    {"TagOpenIDConnectProvider", &kIam, tag<IamKind::kProvider>},
    {"UntagOpenIDConnectProvider", &kIam, untag<IamKind::kProvider>},
    {"ListOpenIDConnectProviderTags", &kIam, list_tags<IamKind::kProvider>},
    {"ListAccountAliases", &kIam, list_none},
    {"ListInstanceProfiles", &kIam, list_none},
    {"ListInstanceProfilesForRole", &kIam, list_none},
    {"ListMFADevices", &kIam, list_none},
    {"ListSSHPublicKeys", &kIam, list_none},
    {"ListServiceSpecificCredentials", &kIam, list_none},
    {"ListSigningCertificates", &kIam, list_none},
    {"ListVirtualMFADevices", &kIam, list_none},
    {"GetLoginProfile", &kIam, have_none},
    {"DeleteLoginProfile", &kIam, have_none},
};

const IamAction* find_action(const Call& call) {
  const std::string* name = call.param("Action");
  const auto found = std::find_if(std::begin(kActionTable), std::end(kActionTable),
                                  [&](const IamAction& one) { return name && one.name == *name; });
  return found == std::end(kActionTable) ? nullptr : found;
}

Status read_form(Call& call, const std::string& body) {
  TRY(QueryParams form, parse_query(body));
  for (auto& field : form) call.query.push_back(std::move(field));
  return {};
}

Status identify(Call& call, const Service& service, const std::string& body_sha256) {
  AuthSettings settings = auth_settings(call);
  settings.service = service.name;
  settings.body_sha256 = body_sha256;
  TRY(call.who, authenticate(call.http, call.gateway.users(), settings, call.wall_now()));
  if (call.who.identity.anonymous) return s3_error(S3Code::kMissingAuthenticationToken);
  return {};
}

Task<Status> identify_surely(Call& call, const Service& service, std::string body_sha256) {
  Status known = identify(call, service, body_sha256);
  if (known || !rests_on_keys(known.error())) co_return known;
  CO_TRY_STATUS(co_await call.gateway.users().confirm(call.runtime().clock.after(kConfirmKeys)));
  co_return identify(call, service, body_sha256);
}

// What S3 calls otherwise.
S3Code service_code(S3Code code) {
  switch (code) {
    case S3Code::kInvalidAccessKeyId:
    case S3Code::kInvalidToken: return S3Code::kInvalidClientTokenId;
    case S3Code::kMalformedPolicy: return S3Code::kMalformedPolicyDocument;
    default: return code;
  }
}

// A disconnected site can still revoke keys. Removing a policy may grant access, so it waits for a
// majority.
bool may_revoke(std::string_view action) {
  return action == "DeleteAccessKey" || action == "UpdateAccessKey";
}

// Gives an error of Accounts the code that IAM has for it.
Error in_iam_terms(Error error) {
  if (!error.detail.empty()) return error;
  constexpr std::pair<ErrorCode, S3Code> kCodes[] = {
      {ErrorCode::kAlreadyExists, S3Code::kEntityAlreadyExists},
      {ErrorCode::kNotFound, S3Code::kNoSuchEntity},
      {ErrorCode::kPreconditionFailed, S3Code::kDeleteConflict},
      {ErrorCode::kTooLarge, S3Code::kLimitExceeded}};
  for (const auto& [code, answer] : kCodes)
    if (error.code == code) return s3_error(answer, as_sentence(error.message)).error();
  return error;
}

// A user without a policy that allows IAM gets an error that says what to do.
Status check_right(const Call& call, const IamAction& action) {
  const std::string name = "iam:" + std::string(action.name);
  const Decision decision = decide_service(*call.asker, name, "*");
  if (decision.allowed()) return {};
  const Identity& who = call.who.identity;
  return s3_error(S3Code::kAccessDenied,
                  "User: " + who.display_name + " is not authorized to perform: " + name + " (" +
                      full_reason(decision) +
                      "). An operator can make this user an administrator: covey user policy put " +
                      who.display_name + " admin");
}

// What a change is about, for the audit log: "UserName=alice PolicyName=holidays".
std::string subjects_of(const Call& call) {
  constexpr size_t kNameBytesMax = 256;
  std::string subjects;
  for (const char* name : {"UserName", "GroupName", "RoleName", "PolicyName", "PolicyArn",
                           "AccessKeyId", "Url", "OpenIDConnectProviderArn"})
    if (const std::string* value = call.param(name))
      subjects.append(subjects.empty() ? "" : " ")
          .append(name)
          .append("=")
          .append(*value, 0, kNameBytesMax);
  return subjects;
}

}  // namespace

std::string IamCall::text(std::string_view name) const {
  const std::string* value = call.param(name);
  return value ? *value : std::string();
}

Result<std::string> IamCall::needed(std::string_view name, size_t bytes_max) const {
  std::string value = text(name);
  if (value.empty())
    return s3_error(S3Code::kValidationError,
                    "The parameter " + std::string(name) + " is missing.");
  if (value.size() > bytes_max)
    return s3_error(S3Code::kValidationError, "The parameter " + std::string(name) +
                                                  " is longer than " + std::to_string(bytes_max) +
                                                  " characters.");
  return value;
}

Result<uint64_t> IamCall::number(std::string_view name, uint64_t least, uint64_t most,
                                 uint64_t otherwise) const {
  const std::string value = text(name);
  if (value.empty()) return otherwise;
  const auto number = parse_number(value);
  if (number && *number >= least && *number <= most) return *number;
  return s3_error(S3Code::kValidationError, "The parameter " + std::string(name) +
                                                " must be a number from " + std::to_string(least) +
                                                " to " + std::to_string(most) + ".");
}

std::vector<std::string> IamCall::members(std::string_view name) const {
  std::vector<std::string> all;
  while (all.size() < kMembersMax) {
    const std::string* next =
        call.param(std::string(name) + ".member." + std::to_string(all.size() + 1));
    if (!next) break;
    all.push_back(*next);
  }
  return all;
}

std::vector<std::pair<std::string, std::string>> IamCall::pairs(std::string_view name,
                                                                std::string_view key,
                                                                std::string_view value) const {
  std::vector<std::pair<std::string, std::string>> all;
  while (all.size() < kMembersMax) {
    const std::string begin = std::string(name) + ".member." + std::to_string(all.size() + 1) + ".";
    const std::string* first = call.param(begin + std::string(key));
    if (!first) break;
    all.emplace_back(*first, text(begin + std::string(value)));
  }
  return all;
}

std::unique_ptr<ServiceApi> make_iam_api(IamDeps deps) { return std::make_unique<IamApi>(deps); }

Task<Result<HttpResponse>> IamApi::serve(Call& call) {
  Authenticated nobody;  // the form is checked as a whole, below
  CO_TRY(std::string body,
         co_await read_small_body(call.http, nobody, kFormBytesMax, call.runtime().cpu));
  const std::string body_sha256 = sigv4::sha256_hex(body);
  CO_TRY_STATUS(read_form(call, body));
  const IamAction* action = find_action(call);
  if (!action)
    co_return s3_error(S3Code::kInvalidAction,
                       "This version of Covey does not support the action " +
                           (call.has("Action") ? *call.param("Action") : ""));
  call.route.operation = action->name;
  const Service& service = *action->service;
  if (!action->signed_by_token) {
    CO_TRY_STATUS(co_await identify_surely(call, service, body_sha256));
  }
  const auto& level = call.gateway.settings().level;
  if (level && level() < kIamLevel)
    co_return s3_error(S3Code::kServiceUnavailable,
                       "Some nodes are running a release that does not support STS and IAM. Try "
                       "again after upgrading them.");
  call.asker = asker_of(call);
  Status current;
  if (&service == &kIam) {
    call.changes_iam = !action->name.starts_with("Get") && !action->name.starts_with("List");
    current = co_await deps_.users.confirm(call.soon());
    if (!current && !may_revoke(action->name)) co_return std::unexpected(current.error());
    CO_TRY_STATUS(check_right(call, *action));
  }
  IamCall inner{deps_, call, XmlWriter()};
  inner.xml.text().clear();
  if (call.changes_iam) {
    call.log_reason = subjects_of(call);
    CO_TRY_STATUS(check_cluster_rights(inner, action->name));
  }
  const Status done = co_await action->handler(inner);
  // An outdated node cannot tell that something does not exist.
  if (!done && !current) co_return std::unexpected(current.error());
  if (!done)
    co_return std::unexpected<Error>(&service == &kIam ? in_iam_terms(done.error()) : done.error());
  const std::string result = inner.xml.take(), name(action->name);
  XmlWriter xml;
  xml.raw("<" + name + "Response xmlns=\"" + std::string(service.xml_namespace) + "\">");
  xml.open(name + "Result");
  xml.raw(result);
  xml.close(name + "Result");
  xml.open("ResponseMetadata");
  xml.element("RequestId", call.request_id);
  xml.close("ResponseMetadata");
  xml.close(name + "Response");
  HttpResponse reply = xml_reply(xml.take());
  reply.set("Cache-Control", "no-store");
  co_return reply;
}

HttpResponse IamApi::refuse(Call& call, const Error& error) {
  const S3Code code = service_code(answer_of(error, false));
  const S3CodeRow& row = describe(code);
  const bool changed = code != answer_of(error, false) && code == S3Code::kInvalidClientTokenId;
  XmlWriter xml;
  xml.raw("<ErrorResponse><Error>");
  xml.element("Type", row.status < 500 ? "Sender" : "Receiver");
  xml.element("Code", row.name);
  xml.element("Message", changed ? row.message : client_message(error, code));
  xml.raw("</Error>");
  xml.element("RequestId", call.request_id);
  xml.close("ErrorResponse");
  HttpResponse reply = xml_reply(xml.take());
  reply.status = code == S3Code::kExpiredToken ? 403 : row.status;
  if (reply.status == 503) reply.set("Retry-After", "1");
  return reply;
}

}  // namespace covey
