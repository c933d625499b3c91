// `mc admin user`. A user's name is also the user's access key.
#include <algorithm>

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
  if (user->id() == mc.call.user()) return mc_invalid("Use the key of another administrator.");
  return user;
}

// MinIO knows the root only by its access key, so its name here, usually "admin", is free.
bool is_name_taken(const McCall& mc, const std::string& name) {
  auto user_has_it = [&](const IamRef& user) {
    return user->name() == name && user->id() != mc.root;
  };
  auto key_has_it = [&](const AccessKey& key) {
    return key.display_name == name && key.user_id != mc.root;
  };
  return std::ranges::any_of(mc.accounts.iam().list(IamKind::kUser), user_has_it) ||
         std::ranges::any_of(mc.accounts.users().list(), key_has_it);
}

}  // namespace

// For a user who is there, it sets the secret.
McReply mc_add_user(McCall& mc) {
  const std::string name = mc.param("accessKey"), secret = json_text(mc.body, "secretKey");
  if (const Status good = check_access_key(name, secret); !good)
    co_return mc_invalid(good.error().message);
  KeyUsers& keys = mc.accounts.users();
  IamRef user = mc.find(IamKind::kUser, name);
  std::optional<AccessKey> key = keys.find(name);
  if (key ? !user || key->user_id != user->id() : !user && is_name_taken(mc, name))
    co_return mc_invalid(
        "Another user of this cluster has that name or access key. Choose a new one.");
  if (!user) {
    CO_TRY(rows::IamRow row, mc.make(IamKind::kUser, name));
    user = std::make_shared<const rows::IamRow>(row);
    CO_TRY_STATUS(co_await mc.accounts.iam().put(IamKind::kUser, std::move(row), mc.call.soon()));
  }
  if (key) {
    key->secret_key = secret;
    CO_TRY_STATUS(co_await keys.change(*key, mc.call.soon()));
  } else {
    key = AccessKey{name, secret, user->id(), name, true, mc.call.wall_now()};
    CO_TRY_STATUS(co_await keys.put(*key, mc.call.soon()));
  }
  const std::string status = json_text(mc.body, "status");
  if (!status.empty()) {
    CO_TRY_STATUS(co_await mc.set_status(user->id(), status));
  }
  co_return McJson();
}

McReply mc_remove_user(McCall& mc) {
  CO_TRY(const IamRef user, other_user(mc));
  CO_TRY(const std::vector<BucketRef> buckets,
         co_await mc.call.store().buckets().all(mc.call.soon()));
  for (const BucketRef& bucket : buckets)
    if (bucket->owner == user->id())
      co_return mc_invalid("The user owns the bucket " + bucket->name +
                           ". Give it to another user first: covey bucket give");
  for (const AccessKey& key : mc.keys_of(user->id())) {
    CO_TRY_STATUS(co_await mc.accounts.users().remove(key.access_key, mc.call.soon()));
  }
  CO_TRY_STATUS(co_await mc.accounts.erase(IamKind::kUser, user, mc.call.long_after()));
  co_return McJson();
}

McReply mc_set_user_status(McCall& mc) {
  CO_TRY(const IamRef user, other_user(mc));
  const std::string status = mc.param("status");
  if (status == "enabled" && !mc.accounts.users().find(user->name()))
    co_return mc_invalid("The user has no secret here. `mc admin user add` sets one.");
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
