// `mc admin user`. A user's name is also the user's access key.
#include "features/import/source/minio_json.h"
#include "features/mc_admin/s3/mc_call.h"

namespace covey {
namespace {

McJson mc_user(const McCall& mc, const rows::IamRow& user) {
  // An import brings a disabled user without a key.
  const bool enabled = !mc.is_disabled(user) && mc.accounts.users().find(user.name());
  McJson info{{"status", enabled ? "enabled" : "disabled"}, {"memberOf", mc.groups_of(user)}};
  info["policyName"] = joined(mc.policies_of(user), ",");
  return info;
}

// The sender must not lock itself out.
Result<IamRef> other_user(const McCall& mc) {
  TRY(IamRef user, mc.get(IamKind::kUser, mc.param("accessKey")));
  if (user->id() == mc.call.user())
    return mc_invalid(
        "You cannot disable or remove your own user. Use the key of another administrator.");
  return user;
}

std::unexpected<Error> name_in_use() {
  return mc_invalid("Another user of this cluster already has this name or access key.");
}

}  // namespace

// For a user who is there, it sets the secret.
McReply mc_add_user(McCall& mc) {
  const std::string name = mc.param("accessKey"), secret = json_text(mc.body, "secretKey");
  if (const Status good = check_access_key(name, secret); !good)
    co_return mc_invalid(good.error().message);
  const KeyUsers& keys = mc.accounts.users();
  if (!mc.find(IamKind::kUser, name) && !keys.find(name)) {
    CO_TRY(rows::IamRow row, mc.make(IamKind::kUser, name));
    const Status made = co_await mc.accounts.create(IamKind::kUser, std::move(row), mc.call.soon(),
                                                    NameClash::kExact);
    if (!made && !made.is(ErrorCode::kAlreadyExists)) co_return std::unexpected(made.error());
  }
  const IamRef user = mc.find(IamKind::kUser, name);
  std::optional<AccessKey> key = keys.find(name);
  if (!user || (key && key->user_id != user->id())) co_return name_in_use();
  if (key) {
    key->secret_key = secret;
    CO_TRY_STATUS(co_await mc.accounts.change_key(*key, mc.call.soon()));
  } else {
    key = AccessKey{name, secret, user->id(), name, true, mc.call.wall_now()};
    CO_TRY_STATUS(co_await mc.accounts.create_key(*key, mc.call.soon()));
  }
  const std::string status = json_text(mc.body, "status");
  if (!status.empty()) {
    CO_TRY_STATUS(co_await mc.set_status(user->id(), status));
  }
  co_return McJson();
}

McReply mc_remove_user(McCall& mc) {
  CO_TRY(const IamRef user, other_user(mc));
  CO_TRY_STATUS(co_await mc.remove(IamKind::kUser, user, "XMinioAdminInvalidArgument"));
  co_return McJson();
}

McReply mc_set_user_status(McCall& mc) {
  CO_TRY(const IamRef user, other_user(mc));
  const std::string status = mc.param("status");
  if (status == "enabled" && !mc.accounts.users().find(user->name()))
    co_return mc_invalid(
        "The user has no secret key in this cluster. Set one with `mc admin user add`.");
  CO_TRY_STATUS(co_await mc.set_status(user->id(), status));
  co_return McJson();
}

McReply mc_user_info(McCall& mc) {
  CO_TRY(const IamRef user, mc.get(IamKind::kUser, mc.param("accessKey")));
  co_return mc_user(mc, *user);
}

McReply mc_list_users(McCall& mc) {
  McJson users = McJson::object();
  for (const IamRef& user : mc.all(IamKind::kUser)) users[user->name()] = mc_user(mc, *user);
  co_return users;
}

}  // namespace covey
