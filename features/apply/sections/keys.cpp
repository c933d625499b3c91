// The section key.
#include "admin/key_policy.h"
#include "features/apply/sections/section.h"
#include "s3gw/http/header_text.h"
#include "store/objects/users/key_terms.h"

namespace covey {
namespace {

LiveEntries read_keys(Inventory& inventory) {
  LiveEntries all;
  for (const AccessKey& key : inventory.core.accounts.users().list()) {
    const KeyTerms terms = terms_of(key);
    const bool has_own_name = key.display_name != inventory.users.names().at(key.user_id);
    all[key.access_key] = {{{"user", inventory.users.label_of(key.user_id)},
                            {"secret", key.secret_key},
                            {"name", has_own_name ? key.display_name : ""},
                            {"minio_root", inventory.users.label_of(terms.minio_root)},
                            {"create_buckets", key.create_buckets},
                            {"policy", compact_document(terms.policy)},
                            {"expires", number_value(static_cast<uint64_t>(terms.ends.ms))},
                            {"disabled", terms.disabled},
                            {"label", terms.label},
                            {"description", terms.description}},
                           key.created.ms};
  }
  return all;
}

Status check_key(const Inventory& inventory, const Doc& cluster, EntryChange& change) {
  if (const Status good = check_access_key(change.name, change.text("secret")); !good)
    return wrong_field("secret", good.error().message);
  if (change.name == inventory.sources.root_key && change.differs("secret"))
    return wrong_field("secret",
                       "the root key's secret is set by the node's environment; remove this line");
  if (change.given.contains("buckets") && change["buckets"].empty())
    return wrong_field(
        "buckets", "buckets is empty; list at least one bucket, or omit it to allow all buckets");
  if (!cluster.at("user").contains(change.text("user")))
    return wrong_field("user", "the key's user must already exist or have a [user.NAME] section");
  for (const char* field : {"name", "label", "description"}) {
    const std::string text = change.text(field);
    if (change.differs(field) &&
        (text.size() > kKeyDescriptionBytesMax || std::ranges::any_of(text, is_control)))
      return wrong_field(field, std::string(field) + " must be a single line of at most 256 bytes");
  }
  // `buckets` is only another way to write a policy.
  const std::vector<std::string> buckets = std::exchange(change.after["buckets"], Doc::array());
  if (buckets.empty() && (!change.differs("policy") || change["policy"] == "")) return {};
  if (!buckets.empty() && (change["policy"] == "" || !change.differs("policy")))
    return wrong_field("buckets", "buckets requires policy to be readonly, readwrite or writeonly");
  const auto document = key_policy(change["policy"], buckets);
  if (!document) return wrong_field("policy", document.error().message);
  change.after["policy"] = compact_document(*document);
  return {};
}

// Writes only the fields that the plan changes. Another request may have changed the others since.
Task<Status> write_key_entry(const Inventory& inventory, const EntryChange& change) {
  const AdminCore& core = inventory.core;
  const std::string user = inventory.users.id_of(change["user"]);
  const std::optional<AccessKey> old = core.accounts.users().find(change.name);
  if (!old && !change.is_new) co_return deleted_meanwhile();
  if (old && old->user_id != user)
    co_return fail(ErrorCode::kAlreadyExists, "a concurrent request created it for another user");
  AccessKey key = old ? *old : core.accounts.new_key(user);
  KeyTerms terms = terms_of(key);
  if (!old) {
    key.access_key = change.name, key.created = {change.created_ms};
    if (change["name"] != "") key.display_name = change.text("name");
    terms.minio_root = inventory.users.id_of(change["minio_root"]);
  }
  auto sets = [&](std::string_view field) { return !old || change.differs(field); };
  if (sets("secret")) key.secret_key = change.text("secret");
  if (sets("create_buckets")) key.create_buckets = change.flag("create_buckets");
  if (sets("policy")) terms.policy = change.text("policy");
  if (sets("disabled")) terms.disabled = change.flag("disabled");
  if (sets("expires")) terms.ends = {static_cast<int64_t>(change.number("expires"))};
  if (sets("label")) terms.label = change.text("label");
  if (sets("description")) terms.description = change.text("description");
  set_terms(key, std::move(terms));
  if (old) co_return co_await core.accounts.change_key(std::move(key), core.soon());
  if (!core.accounts.users().display_name(user)) co_return deleted_meanwhile("its user");
  co_return co_await core.accounts.create_key(std::move(key), core.soon());
}

Task<Status> remove_key(const Inventory& inventory, std::string name) {
  return inventory.core.accounts.delete_key(std::move(name), inventory.core.soon());
}

}  // namespace

const Section kKeySection{read_keys, check_key, write_key_entry, remove_key};

}  // namespace covey
