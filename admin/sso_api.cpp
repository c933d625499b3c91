#include "admin/sso_api.h"

#include <fmt/format.h>

#include "proto/protocol.h"
#include "s3gw/http/header_text.h"
#include "s3gw/iam/oidc.h"
#include "store/policy/context.h"

namespace covey {
namespace {

constexpr size_t kSsoTextBytesMax = 512;
constexpr size_t kSsoGroupsMax = 100;
constexpr size_t kSsoPoliciesMax = 20;  // a session's token names them, and has to fit into a URL
constexpr uint32_t kSsoRoleSeconds = 3600;
// Only a sign-in gives the role.
constexpr const char* kTrustNobody =
    R"({"Version":"2012-10-17","Statement":[{"Effect":"Deny","Principal":{"AWS":"*"},)"
    R"("Action":"sts:AssumeRole"}]})";

bool is_sso_text(const std::string& text) {
  return text.size() <= kSsoTextBytesMax && std::ranges::none_of(text, is_control);
}

// Whether every session that `before` has given could be given now, too.
bool keeps_rights(const rows::SsoRow& before, const rows::SsoRow& now) {
  auto is_kept = [&now](const rows::SsoRow::Group& old) {
    return std::ranges::any_of(now.groups(), [&old](const rows::SsoRow::Group& one) {
      return one.name() == old.name() && std::ranges::equal(one.policy_arns(), old.policy_arns());
    });
  };
  return before.issuer() == now.issuer() && before.client_id() == now.client_id() &&
         sso_claim(before) == sso_claim(now) && std::ranges::all_of(before.groups(), is_kept);
}

}  // namespace

Status check_sso(const rows::SsoRow& row) {
  if (const Status good = check_issuer_url(row.issuer()); !good)
    return fail(ErrorCode::kInvalid, good.error().message, "issuer");
  if (row.issuer().ends_with("/.well-known/openid-configuration"))
    return fail(ErrorCode::kInvalid, "specify the issuer without /.well-known/openid-configuration",
                "issuer");
  if (row.client_id().empty())
    return fail(ErrorCode::kInvalid, "the client ID is missing", "client_id");
  const std::pair<const char*, std::string> texts[] = {{"client_id", row.client_id()},
                                                       {"client_secret", row.client_secret()},
                                                       {"claim", row.claim()},
                                                       {"scopes", sso_scopes(row)},
                                                       {"label", row.label()}};
  for (const auto& [name, text] : texts)
    if (!is_sso_text(text))
      return fail(ErrorCode::kInvalid,
                  fmt::format("{} must be a single line of at most 512 bytes", name), name);
  return {};
}

std::string sso_claim(const rows::SsoRow& row) {
  return row.claim().empty() ? "groups" : row.claim();
}

std::string sso_scopes(const rows::SsoRow& row) {
  std::string scopes = "openid profile email";
  for (const std::string& scope : row.scopes())
    if (!has_word(scopes, scope)) scopes += " " + scope;
  return scopes;
}

SsoApi::SsoApi(AdminRegistry& admin, const AdminCore& core) : core_(core) {
  admin.on(api::kGetSso, &SsoApi::get, this);
  admin.on(api::kSetSso, &SsoApi::set, this);
  admin.on(api::kRemoveSso, &SsoApi::remove, this);
}

Task<Result<api::Sso>> SsoApi::get() {
  CO_TRY_STATUS(co_await table_.confirm(core_.soon()));
  const SsoTable::Ref row = table_.provider();
  if (!row) co_return api::Sso();
  api::Sso shown{true, row->issuer(),   row->client_id(), !row->client_secret().empty(),
                 {},   sso_claim(*row), sso_scopes(*row), row->label()};
  for (const rows::SsoRow::Group& group : row->groups()) {
    shown.groups.push_back({group.name()});
    for (const std::string& arn : group.policy_arns())
      shown.groups.back().policies.push_back(policy_label(core_.accounts.iam(), arn));
  }
  co_return shown;
}

Status SsoApi::set_groups(rows::SsoRow& row, const std::vector<api::SsoGroup>& groups) const {
  std::map<std::string, std::set<std::string>> arns_by_group;
  std::set<std::string> all;
  for (const api::SsoGroup& group : groups) {
    if (group.name.empty() || !is_sso_text(group.name) || group.policies.empty())
      return fail(ErrorCode::kInvalid,
                  "a group requires a name and a policy, for example admins=covey-admin");
    for (const std::string& name : group.policies) {
      const std::string arn = policy_arn(core_.accounts.iam(), name);
      if (arn.empty())
        return fail(ErrorCode::kNotFound,
                    "policy " + name +
                        " does not exist; the built-in policies are readonly, readwrite, "
                        "writeonly, admin and covey-admin");
      arns_by_group[group.name].insert(arn), all.insert(arn);
    }
  }
  if (arns_by_group.size() > kSsoGroupsMax || all.size() > kSsoPoliciesMax)
    return fail(ErrorCode::kInvalid, "at most 100 groups and 20 distinct policies are allowed");
  row.clear_groups();
  for (const auto& [name, arns] : arns_by_group) {
    rows::SsoRow::Group& group = *row.add_groups();
    group.set_name(name), group.mutable_policy_arns()->Assign(arns.begin(), arns.end());
  }
  return {};
}

Task<Status> SsoApi::make_role() {
  if (core_.accounts.iam().find(IamKind::kRole, kSsoRole)) co_return Status();
  rows::IamRow role = core_.accounts.new_entity(IamKind::kRole, kSsoRole);
  role.set_id(kSsoRoleId), role.set_account(account_of(kSsoRoleId));
  role.set_session_max_s(kSsoRoleSeconds);
  role.set_document(kTrustNobody);
  role.set_description(
      "Role for users who sign in to the console with single sign-on; see covey sso");
  const Status made = co_await core_.accounts.create(IamKind::kRole, std::move(role), core_.soon());
  co_return made.is(ErrorCode::kAlreadyExists) ? Status() : made;
}

Task<Status> SsoApi::end_sessions() {
  const IamRef role = core_.accounts.iam().find(IamKind::kRole, kSsoRole);
  if (!role) co_return Status();
  co_return co_await core_.accounts.end_sessions(role->id(), core_.soon());
}

Task<Result<api::Sso>> SsoApi::set(api::SsoChange request) {
  CO_TRY_STATUS(check_level(core_.topology, kKeyLimitsLevel, "single sign-on"));
  CO_TRY_STATUS(co_await table_.confirm(core_.soon()));
  const SsoTable::Ref before = table_.provider();
  rows::SsoRow row = before ? *before : rows::SsoRow();
  row.set_name(kSsoRowName);
  // One provider must not get the secret of another.
  if (request.issuer.value_or(row.issuer()) != row.issuer()) row.clear_client_secret();
  row.set_issuer(request.issuer.value_or(row.issuer()));
  row.set_client_id(request.client_id.value_or(row.client_id()));
  row.set_client_secret(request.client_secret.value_or(row.client_secret()));
  row.set_claim(request.claim.value_or(row.claim()));
  row.set_label(request.label.value_or(row.label()));
  if (request.scopes) {
    row.clear_scopes();
    for (std::string_view rest = *request.scopes; !rest.empty();)
      if (const std::string_view scope = take_item(rest, ' '); !scope.empty())
        row.add_scopes(std::string(scope));
  }
  CO_TRY_STATUS(check_sso(row));
  if (!request.groups.empty()) {
    CO_TRY_STATUS(set_groups(row, request.groups));
  }
  if (row.groups().empty())
    co_return fail(ErrorCode::kInvalid,
                   "specify which of the provider's groups may sign in, for example --group "
                   "admins=covey-admin");
  CO_TRY_STATUS(co_await make_role());
  // First: a second try would no longer see that rights were taken away.
  const bool revokes = before && !keeps_rights(*before, row);
  if (revokes) {
    CO_TRY_STATUS(co_await end_sessions());
  }
  CO_TRY_STATUS(co_await table_.replace(before, std::move(row), core_.soon()));
  if (revokes) {  // again, for users who signed in meanwhile
    CO_TRY_STATUS(co_await end_sessions());
  }
  co_return co_await get();
}

// The role stays: it may own buckets.
Task<Result<api::Sso>> SsoApi::remove() {
  CO_TRY_STATUS(co_await table_.confirm(core_.soon()));
  const SsoTable::Ref before = table_.provider();
  if (!before) co_return api::Sso();
  CO_TRY_STATUS(co_await end_sessions());
  CO_TRY_STATUS(co_await table_.replace(before, std::nullopt, core_.soon()));
  CO_TRY_STATUS(co_await end_sessions());  // again, for users who signed in meanwhile
  co_return api::Sso();
}

}  // namespace covey
