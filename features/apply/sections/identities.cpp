// The sections policy, group and user: the rows of IAM.
#include <fmt/format.h>

#include "features/apply/sections/section.h"
#include "s3gw/http/header_text.h"
#include "store/objects/quotas/quotas.h"
#include "store/policy/context.h"

namespace covey {
namespace {

// Of policies and groups, which at AWS belong to the account of whoever makes them.
constexpr const char* kFileAccount = "000000000000";
constexpr size_t kFileOwnPoliciesMax = 9;  // one more is left for disabling, or ending sessions

// An account is given by its user, if it has one: it follows from the user's id.
Doc identity_fields(const Inventory& inventory, const rows::IamRow& row,
                    const std::string& usual_account) {
  const std::string account =
      row.account() == usual_account ? "" : inventory.users.label_of_account(row.account());
  return {{"path", row.path()}, {"account", account}};
}

Status check_identity(const Inventory& inventory, const Doc& cluster, IamKind kind,
                      const EntryChange& change) {
  if (!change.is_new) return {};
  const std::string path = change.text("path"), account = change.text("account");
  if (!path.starts_with('/') || !path.ends_with('/') || !is_word(path, "/+=,.@_-", 512))
    return wrong_field("path", "path must begin and end with /");
  if (!account.empty() && inventory.users.account_named(account).empty())
    return wrong_field("account", "account must be a user name or a 12-digit number");
  if (kind == IamKind::kUser) return {};
  if (!is_iam_name(change.name))
    return wrong_field("", "the name must consist of 1 to 128 letters, digits or +=,.@_-");
  if (const IamRef other = inventory.core.accounts.iam().find(kind, change.name))
    return wrong_field("", "the name differs only in case from the existing " + other->name() +
                               "; use that spelling");
  // IAM does not tell names apart by their letter case.
  for (const auto& [other, fields] :
       cluster.at(kind == IamKind::kGroup ? "group" : "policy").items())
    if (other != change.name && lower(other) == lower(change.name))
      return wrong_field(
          "", "the name differs only in case from " + other + "; choose a different name");
  return {};
}

rows::IamRow new_identity(const Inventory& inventory, const EntryChange& change, std::string id,
                          const std::string& account) {
  rows::IamRow row;
  row.set_id(std::move(id)), row.set_name(change.name), row.set_path(change.text("path"));
  row.set_account(change["account"] == "" ? account
                                          : inventory.users.account_named(change["account"]));
  row.set_created_ms(change.created_ms);
  return row;
}

Status check_document_field(std::string_view field, const std::string& document) {
  const Status good = check_user_document(document);
  if (!good) return wrong_field(field, good.error().message);
  return {};
}

Task<Status> remove_identity(const AdminCore& core, IamKind kind, std::string name) {
  const IamRef row = core.accounts.iam().find(kind, name);
  if (!row) co_return Status();
  co_return co_await core.accounts.remove(kind, *row, Belongings::kDelete, core.buckets,
                                          core.soon());
}

// ---- policies

LiveEntries read_policies(Inventory& inventory) {
  const Iam& iam = inventory.core.accounts.iam();
  LiveEntries all;
  for (const IamRef& row : iam.list(IamKind::kPolicy)) {
    Doc fields = identity_fields(inventory, *row, kFileAccount);
    fields["document"] = compact_document(iam.document(iam_arn(IamKind::kPolicy, *row)));
    fields["description"] = row->description();
    all[row->name()] = {std::move(fields), row->created_ms()};
  }
  return all;
}

Status check_policy_entry(const Inventory& inventory, const Doc& cluster, EntryChange& change) {
  TRY_STATUS(check_identity(inventory, cluster, IamKind::kPolicy, change));
  return change.differs("document") ? check_document_field("document", change["document"])
                                    : Status();
}

// Like the other sections, it writes only what the plan changes. Another request may have changed
// the rest since.
Task<Status> write_policy_entry(const Inventory& inventory, const EntryChange& change) {
  const AdminCore& core = inventory.core;
  const IamRef old = core.accounts.iam().find(IamKind::kPolicy, change.name);
  if (!old && !change.is_new) co_return deleted_meanwhile();
  rows::IamRow row =
      old ? *old
          : new_identity(inventory, change, id_from_name("policy/" + change.name), kFileAccount);
  if (change.differs("description")) row.set_description(change.text("description"));
  row.set_updated_ms(core.clock.wall_now().ms);
  if (change.differs("document")) {
    if (row.versions_size() >= kPolicyVersionsMax) row.mutable_versions()->DeleteSubrange(0, 1);
    row.clear_document();
    add_policy_version(row, change.text("document"), core.clock.wall_now(), true);
  }
  if (old) co_return co_await core.accounts.change(IamKind::kPolicy, std::move(row), core.soon());
  co_return co_await core.accounts.create(IamKind::kPolicy, std::move(row), core.soon());
}

Task<Status> remove_policy_entry(const Inventory& inventory, std::string name) {
  return remove_identity(inventory.core, IamKind::kPolicy, std::move(name));
}

Task<Result<std::string>> why_policy_kept(const Inventory& inventory, std::string name) {
  const Iam& iam = inventory.core.accounts.iam();
  for (const std::string& id : iam.linked(Iam::Link::kPolicy, policy_arn(iam, name)))
    if (const std::string label = inventory.users.label_of(id); label.starts_with("role/"))
      co_return label + " depends on it";
  co_return std::string();
}

// ---- the policies of a group or a user

// A ready-made policy is given as `covey policy set` gives it: as a copy under its own name.
bool is_ready_copy(const Iam& iam, const std::string& name, const std::string& document) {
  return policy_arn(iam, name).starts_with(kAwsPolicy) &&
         document == compact_document(ready_made_policy(name));
}

Doc held_policies(Accounts& accounts, const std::string& id) {
  std::set<std::string> names;
  Doc documents = Doc::object();
  for (const std::string& arn : accounts.iam().links(Iam::Link::kPolicy, id))
    names.insert(policy_label(accounts.iam(), arn));
  const auto own = accounts.policies().own(id);
  for (const auto& [name, policy] : own ? *own : PolicySet()) {
    const std::string document =
        compact_document(accounts.policies().document(id, name).value_or(""));
    if (is_ready_copy(accounts.iam(), name, document))
      names.insert(name);
    else if (!is_revocation_policy(name))
      documents[name] = document;
  }
  return {
      {"policies", names}, {"inline_policies", documents}, {"disabled", is_disabled(own.get())}};
}

Status check_held_policies(const Doc& cluster, EntryChange& change) {
  std::set<std::string> names;
  auto is_ready = [&cluster](const std::string& name) {
    return !cluster.at("policy").contains(name) && !ready_made_policy(name).empty();
  };
  for (const std::string name : change["policies"]) names.insert(short_policy_name(cluster, name));
  Doc documents = Doc::object();
  for (const auto& [name, document] : change["inline_policies"].items()) {
    if (is_ready(name) && document == compact_document(ready_made_policy(name))) {
      names.insert(name);
      continue;
    }
    documents[name] = document;
    if (document == change.before.at("inline_policies").value(name, Doc())) continue;
    if (!is_iam_name(name) || is_revocation_policy(name))
      return wrong_field("inline_policies", name + " is not a valid policy name");
    TRY_STATUS(check_document_field("inline_policies", document));
  }
  for (const std::string& name : names)
    if (is_ready(name) && documents.contains(name))
      return wrong_field("inline_policies",
                         name + " is a built-in policy; choose a different name");
  change.after["policies"] = names, change.after["inline_policies"] = documents;
  const size_t own = documents.size() + static_cast<size_t>(std::ranges::count_if(names, is_ready));
  if (own > kFileOwnPoliciesMax &&
      (change.differs("policies") || change.differs("inline_policies")))
    return wrong_field("policies",
                       "at most 9 inline and built-in policies are allowed; policies with a "
                       "[policy.NAME] section do not count");
  return {};
}

// The items that the list or map `field` has in `from`, but not in `to`.
std::vector<std::string> only_in(const Doc& from, const Doc& to, std::string_view field) {
  std::vector<std::string> names;
  const Doc &mine = from.at(field), &others = to.at(field);
  for (const auto& item : mine.items()) {
    const std::string name = mine.is_array() ? item.value().get<std::string>() : item.key();
    if (mine.is_array() ? !has_item(others, name) : !others.contains(name)) names.push_back(name);
  }
  return names;
}

// It adds before it removes: a user without any policy may do more than one with a strict policy.
Task<Status> write_held_policies(const AdminCore& core, std::string id, const EntryChange& change) {
  Accounts& accounts = core.accounts;
  const Iam& iam = accounts.iam();
  if (change.differs("disabled") && change.flag("disabled")) {
    CO_TRY_STATUS(co_await accounts.set_disabled(id, true, core.soon()));
  }
  for (const std::string& name : only_in(change.after, change.before, "policies")) {
    const std::string arn = policy_arn(iam, name);
    if (arn.empty()) co_return deleted_meanwhile("policy " + name);
    const std::string ready(arn.starts_with(kAwsPolicy) ? ready_made_policy(name) : "");
    Task<Status> adding = ready.empty() ? accounts.link(Iam::Link::kPolicy, id, arn, core.soon())
                                        : accounts.put_policy(id, name, ready, core.soon());
    CO_TRY_STATUS(co_await std::move(adding));
  }
  const auto documents = change["inline_policies"].get<std::map<std::string, std::string>>();
  for (const auto& [name, document] : documents) {
    if (change.before.at("inline_policies").value(name, "") == document) continue;
    CO_TRY_STATUS(co_await accounts.put_policy(id, name, document, core.soon()));
  }
  std::vector<std::string> dropped = only_in(change.before, change.after, "policies");
  for (const std::string& arn : iam.links(Iam::Link::kPolicy, id)) {
    if (std::ranges::count(dropped, policy_label(iam, arn)) == 0) continue;
    CO_TRY_STATUS(co_await accounts.unlink(Iam::Link::kPolicy, id, arn, core.soon()));
  }
  // An inline policy may have the name of a managed one, or take the place of a ready-made one.
  std::erase_if(dropped, [&](const std::string& name) { return documents.contains(name); });
  for (const std::string& name : only_in(change.before, change.after, "inline_policies"))
    if (!has_item(change["policies"], name) || !policy_arn(iam, name).starts_with(kAwsPolicy))
      dropped.push_back(name);
  for (const std::string& name : dropped) {
    if (!accounts.policies().document(id, name)) continue;
    CO_TRY_STATUS(co_await accounts.remove_policy(id, name, core.soon()));
  }
  if (!change.differs("disabled") || change.flag("disabled")) co_return Status();
  co_return co_await accounts.set_disabled(id, false, core.soon());
}

// ---- groups

LiveEntries read_groups(Inventory& inventory) {
  LiveEntries all;
  for (const IamRef& row : inventory.core.accounts.iam().list(IamKind::kGroup)) {
    Doc fields = identity_fields(inventory, *row, kFileAccount);
    fields.update(held_policies(inventory.core.accounts, row->id()));
    all[row->name()] = {std::move(fields), row->created_ms()};
  }
  return all;
}

Status check_group(const Inventory& inventory, const Doc& cluster, EntryChange& change) {
  TRY_STATUS(check_identity(inventory, cluster, IamKind::kGroup, change));
  return check_held_policies(cluster, change);
}

Task<Status> write_group(const Inventory& inventory, const EntryChange& change) {
  const IamRef old = inventory.core.accounts.iam().find(IamKind::kGroup, change.name);
  if (!old && !change.is_new) co_return deleted_meanwhile();
  const rows::IamRow row =
      old ? *old
          : new_identity(inventory, change, id_from_name("group/" + change.name), kFileAccount);
  if (!old) {
    CO_TRY_STATUS(
        co_await inventory.core.accounts.create(IamKind::kGroup, row, inventory.core.soon()));
  }
  co_return co_await write_held_policies(inventory.core, row.id(), change);
}

Task<Status> remove_group(const Inventory& inventory, std::string name) {
  return remove_identity(inventory.core, IamKind::kGroup, std::move(name));
}

// ---- users

std::set<std::string> groups_of_user(const Iam& iam, const std::string& id) {
  std::set<std::string> names;
  for (const std::string& name : iam.links(Iam::Link::kGroup, id))
    if (const IamRef group = iam.find(IamKind::kGroup, name)) names.insert(group->name());
  return names;
}

LiveEntries read_users(Inventory& inventory) {
  const Iam& iam = inventory.core.accounts.iam();
  LiveEntries all;
  for (const auto& [id, name] : inventory.users.names()) {
    const std::string label = inventory.users.label_of(id);
    const Quota quota = inventory.sources.quotas.of_user(id);
    Doc fields = held_policies(inventory.core.accounts, id);
    fields["id"] = id == id_from_name(label) ? "" : id;
    fields["name"] = name == label ? "" : name;
    fields["groups"] = groups_of_user(iam, id);
    fields["quota"] = limit_value(quota.bytes),
    fields["quota_objects"] = limit_value(quota.objects);
    const IamRef row = iam.find(IamKind::kUser, id);
    if (row)
      fields.update(identity_fields(inventory, *row, account_of(id))),
          fields["minio_root"] = inventory.users.label_of(row->minio_root());
    if (row && row->tags_size() > 0) inventory.left_out.push_back("the tags of user " + label);
    all[label] = {std::move(fields), row ? row->created_ms() : 0};
  }
  for (const IamRef& role : iam.list(IamKind::kRole))
    if (role->name() != kSsoRole) inventory.left_out.push_back("role " + role->name());
  for (const IamRef& provider : iam.list(IamKind::kProvider))
    inventory.left_out.push_back("identity provider " + provider->name());
  return all;
}

Status check_user(const Inventory& inventory, const Doc& cluster, EntryChange& change) {
  const UserLabels& users = inventory.users;
  if (change.name.starts_with("role/"))
    return wrong_field("", "roles cannot be defined in a cluster file");
  if (change.is_new && users.is_ambiguous(change.name) && change["id"] == "")
    return wrong_field("", "several users have this name; add the id shown by covey user list");
  const std::string id = users.id_of(change.name);
  if (users.label_of(id) != change.name)
    return wrong_field("id", "this id belongs to user " + users.label_of(id));
  for (const std::string& text : {change.name, change.text("name"), id})
    if (change.is_new && (text.size() > 128 || std::ranges::any_of(text, is_control)))
      return wrong_field("", "name and id must each be a single line of at most 128 bytes");
  if (change.is_new && id.find(' ') != std::string::npos)
    return wrong_field("id", "id must not contain spaces");
  TRY_STATUS(check_identity(inventory, cluster, IamKind::kUser, change));
  return check_held_policies(cluster, change);
}

Task<Status> write_user_entry(const Inventory& inventory, const EntryChange& change) {
  const AdminCore& core = inventory.core;
  const std::string id = inventory.users.id_of(change.name);
  if (!core.accounts.users().display_name(id)) {
    if (!change.is_new) co_return deleted_meanwhile();
    rows::IamRow row = new_identity(inventory, change, id, account_of(id));
    if (change["name"] != "") row.set_name(change.text("name"));
    row.set_minio_root(inventory.users.id_of(change["minio_root"]));
    // An export may contain several users of one name.
    const bool is_named = change["id"] == "" && change["name"] == "";
    CO_TRY_STATUS(co_await core.accounts.create(IamKind::kUser, std::move(row), core.soon(),
                                                is_named ? NameClash::kExact : NameClash::kNone));
  }
  for (const std::string& group : only_in(change.after, change.before, "groups")) {
    CO_TRY_STATUS(co_await core.accounts.link(Iam::Link::kGroup, id, group, core.soon()));
  }
  CO_TRY_STATUS(co_await write_held_policies(core, id, change));
  for (const std::string& group : only_in(change.before, change.after, "groups")) {
    CO_TRY_STATUS(co_await core.accounts.unlink(Iam::Link::kGroup, id, group, core.soon()));
  }
  Quota quota = inventory.sources.quotas.of_user(id);
  if (change.differs("quota")) quota.bytes = change.limit("quota");
  if (change.differs("quota_objects")) quota.objects = change.limit("quota_objects");
  if (quota == inventory.sources.quotas.of_user(id)) co_return Status();
  co_return co_await inventory.sources.quotas.set_user(id, quota, core.soon());
}

Task<Status> remove_user(const Inventory& inventory, std::string name) {
  return remove_identity(inventory.core, IamKind::kUser, inventory.users.id_of(name));
}

}  // namespace

const Section kPolicySection{read_policies, check_policy_entry, write_policy_entry,
                             remove_policy_entry, why_policy_kept};
const Section kGroupSection{read_groups, check_group, write_group, remove_group};
const Section kUserSection{read_users, check_user, write_user_entry, remove_user};

}  // namespace covey
