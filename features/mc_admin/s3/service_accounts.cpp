// `mc admin user svcacct` and `mc admin accesskey`. A service account is a further key of its user.
#include <algorithm>

#include "features/import/source/minio_export.h"
#include "features/import/source/minio_json.h"
#include "features/import/source/minio_policy.h"
#include "features/mc_admin/s3/mc_call.h"
#include "s3gw/ops/text.h"
#include "store/objects/users/key_terms.h"

namespace covey {
namespace {

constexpr size_t kLabelBytesMax = 32;

bool is_service_account(const AccessKey& key) {
  return is_from_minio(key.terms) && key.access_key != key.display_name;
}

// MinIO calls each user by the user's own access key, the root too.
std::string parent_name(const McCall& mc, const std::string& id) {
  if (id == mc.root)
    for (const AccessKey& key : mc.accounts.keys_of(id))
      if (!is_service_account(key)) return key.access_key;
  return mc.accounts.users().display_name(id).value_or(id);
}

// The user's id. An empty name means the sender.
Result<std::string> find_parent(const McCall& mc, const std::string& name) {
  if (name.empty() || name == mc.call.who.identity.access_key) return mc.call.user();
  const std::optional<AccessKey> key = mc.accounts.users().find(name);
  if (key && key->user_id == mc.root && !is_service_account(*key)) return mc.root;
  TRY(const IamRef user, mc.get(IamKind::kUser, name));
  return user->id();
}

Result<AccessKey> named_service_account(const McCall& mc) {
  std::optional<AccessKey> key = mc.accounts.users().find(mc.param("accessKey"));
  if (key && is_service_account(*key) && key->terms->minio_root == mc.root) return std::move(*key);
  // Terraform's MinIO provider compares the whole message.
  return mc_error(
      ErrorCode::kNotFound, "XMinioAdminServiceAccountNotFound",
      "The specified service account is not found (Specified service account does not exist)");
}

// Takes over what the request sets. The fields of an update are called "newPolicy" and so on.
Status take_terms(const McCall& mc, bool update, AccessKey& key) {
  auto field = [&](const std::string& name) -> const McJson& {
    return foreign_field(mc.body,
                         update ? "new" + upper(name.substr(0, 1)) + name.substr(1) : name);
  };
  auto take_text = [&](const std::string& name, std::string& value) {
    if (field(name).is_string() && field(name) != "") value = field(name).get<std::string>();
  };
  KeyTerms terms = key.terms ? *key.terms : KeyTerms{mc.root};
  take_text("secretKey", key.secret_key);
  if (const Status good = check_access_key(key.access_key, key.secret_key); !good)
    return mc_invalid(good.error().message);
  take_text("name", terms.label), take_text("description", terms.description);
  if (terms.label.size() > kLabelBytesMax || terms.description.size() > kKeyDescriptionBytesMax)
    return mc_invalid(
        "The name must not exceed 32 bytes, and the description must not exceed 256 bytes.");
  std::string status = terms.disabled ? "off" : "on";
  take_text("status", status);
  if (!has_word("on off enabled disabled", status))
    return mc_invalid("The status must be on or off.");
  terms.disabled = has_word("off disabled", status);
  if (!field("expiration").is_null()) {
    const std::optional<WallTime> ends = minio_expiry(field("expiration"));
    if (!ends || (ends->ms != 0 && ends->ms <= mc.call.wall_now().ms))
      return mc_invalid("The expiration time must be in the future.");
    terms.ends = *ends;
  }
  if (const McJson& policy = field("policy"); !policy.is_null()) {
    terms.policy.clear();
    // MinIO's clients take a key's policy away by one that says nothing.
    auto is_blank = [](const McJson& value) { return value.empty() || value == ""; };
    const bool says_nothing = policy.is_object() && std::ranges::all_of(policy, is_blank);
    if (!says_nothing) {
      TRY(terms.policy, read_mc_policy(policy, {}, key.access_key));
    }
  }
  key.terms = std::make_shared<const KeyTerms>(std::move(terms));
  return {};
}

McJson mc_service_account(const McCall& mc, const AccessKey& key) {
  const KeyTerms& terms = *key.terms;
  return {{"accessKey", key.access_key},
          {"parentUser", parent_name(mc, key.user_id)},
          {"accountStatus", terms.disabled ? "off" : "on"},
          {"impliedPolicy", terms.policy.empty()},
          {"name", terms.label},
          {"description", terms.description},
          {"expiration", iso8601(terms.ends)}};
}

McJson service_accounts_of(const McCall& mc, const std::string& user_id) {
  McJson all = McJson::array();
  for (const AccessKey& key : mc.accounts.keys_of(user_id))
    if (is_service_account(key)) all.push_back(mc_service_account(mc, key));
  return all;
}

}  // namespace

McReply mc_add_service_account(McCall& mc) {
  CO_TRY(const std::string parent, find_parent(mc, json_text(mc.body, "targetUser")));
  AccessKey key = mc.accounts.new_key(parent);
  if (std::string given = json_text(mc.body, "accessKey"); !given.empty()) key.access_key = given;
  CO_TRY_STATUS(take_terms(mc, false, key));
  if (mc.accounts.users().find(key.access_key) || !is_service_account(key) ||
      mc.find(IamKind::kUser, key.access_key))
    co_return mc_error(ErrorCode::kInvalid, "XMinioIAMServiceAccountNotAllowed",
                       "This access key is already in use. Choose a different one.");
  CO_TRY_STATUS(co_await mc.accounts.create_key(key, mc.call.soon()));
  McJson answer;
  McJson& made = answer["credentials"];
  made["accessKey"] = key.access_key, made["secretKey"] = key.secret_key;
  made["expiration"] = iso8601(key.terms->ends);
  co_return answer;
}

McReply mc_update_service_account(McCall& mc) {
  CO_TRY(AccessKey key, named_service_account(mc));
  CO_TRY_STATUS(take_terms(mc, true, key));
  CO_TRY_STATUS(co_await mc.accounts.change_key(std::move(key), mc.call.soon()));
  co_return McJson();
}

McReply mc_delete_service_account(McCall& mc) {
  CO_TRY(const AccessKey key, named_service_account(mc));
  CO_TRY_STATUS(co_await mc.accounts.delete_key(key.access_key, mc.call.soon()));
  co_return McJson();
}

McReply mc_service_account_info(McCall& mc) {
  CO_TRY(const AccessKey key, named_service_account(mc));
  McJson info = mc_service_account(mc, key);
  info["policy"] = key.terms->policy.empty() ? policy_document(McJson::array()) : key.terms->policy;
  info["userType"] = "Service Account", info["userProvider"] = "builtin";
  co_return info;
}

McReply mc_list_service_accounts(McCall& mc) {
  CO_TRY(const std::string parent, find_parent(mc, mc.param("user")));
  McJson answer;
  answer["accounts"] = service_accounts_of(mc, parent);
  co_return answer;
}

// Sessions are stored nowhere, so none is listed.
McReply mc_list_access_keys(McCall& mc) {
  std::vector<std::string> parents;
  for (const std::string& name : mc.params("users")) {
    CO_TRY(std::string parent, find_parent(mc, name));
    parents.push_back(std::move(parent));
  }
  if (mc.param("all") == "true") {
    parents.push_back(mc.root);
    for (const IamRef& user : mc.all(IamKind::kUser)) parents.push_back(user->id());
  }
  if (parents.empty()) parents.push_back(mc.call.user());
  const bool with_accounts = !has_word("users-only sts-only", mc.param("listType"));
  McJson answer;
  for (const std::string& parent : parents)
    answer[parent_name(mc, parent)]["serviceAccounts"] =
        with_accounts ? service_accounts_of(mc, parent) : McJson();
  co_return answer;
}

}  // namespace covey
