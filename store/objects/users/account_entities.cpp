// The rules for users, groups, roles, managed policies and identity providers.
#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "store/objects/buckets/buckets.h"
#include "store/objects/users/accounts.h"
#include "store/policy/context.h"

namespace covey {
namespace {

std::string title_of_entity(IamKind kind, const rows::IamRow& row) {
  return fmt::format("{} {}", iam_noun(kind), row.name());
}

std::unexpected<Error> entity_exists(IamKind kind, const rows::IamRow& row) {
  return fail(ErrorCode::kAlreadyExists, title_of_entity(kind, row) + " already exists");
}

std::string entity_key(IamKind kind, const rows::IamRow& row) {
  return iam_key(kind, kind == IamKind::kUser ? row.id() : row.name());
}

ControlWrite entity_write(IamKind kind, const rows::IamRow& row) {
  return {kIamTable, entity_key(kind, row), row.SerializeAsString()};
}

// The link by which others use a group or a managed policy, and its target.
std::pair<Iam::Link, std::string> link_to(IamKind kind, const rows::IamRow& row) {
  if (kind == IamKind::kGroup) return {Iam::Link::kGroup, row.name()};
  return {Iam::Link::kPolicy, iam_arn(kind, row)};
}

}  // namespace

std::vector<rows::IamRow> Accounts::all_users() const {
  std::map<std::string, rows::IamRow> by_id;
  for (const AccessKey* key : users_->first_keys()) {
    rows::IamRow& row = by_id[key->user_id];
    row.set_created_ms(key->created.ms);
    row.set_id(key->user_id), row.set_name(key->display_name);
    row.set_path("/"), row.set_account(account_of(key->user_id));
  }
  for (const IamRef& row : iam_->list(IamKind::kUser)) by_id[row->id()] = *row;
  std::vector<rows::IamRow> all;
  for (auto& [id, row] : by_id) all.push_back(std::move(row));
  std::ranges::stable_sort(all, {}, &rows::IamRow::name);
  return all;
}

rows::IamRow Accounts::new_entity(IamKind kind, std::string name, std::string account) const {
  rows::IamRow row;
  row.set_id(KeyUsers::generate(name, {}).user_id);
  row.set_name(std::move(name));
  row.set_path("/");
  const bool is_account = kind == IamKind::kUser || kind == IamKind::kRole;
  row.set_account(is_account ? account_of(row.id()) : std::move(account));
  row.set_created_ms(clock_.wall_now().ms);
  return row;
}

// Users are stored by ID, so the lock of the row would not keep two from taking one name.
ControlGuard Accounts::name_guard(const rows::IamRow& user, NameClash clash) const {
  if (clash == NameClash::kNone) return {};
  auto check = [this, user, clash]() -> Status {
    const auto clashes = [&](const std::string& id, const std::string& name,
                             std::string_view root) {
      if (name.size() != user.name().size() || id == user.id()) return false;
      if (clash == NameClash::kIgnoringCase) return lower(name) == lower(user.name());
      return name == user.name() && id != user.minio_root() && root != user.id();
    };
    for (const IamRef& other : iam_->list(IamKind::kUser))
      if (clashes(other->id(), other->name(), other->minio_root()))
        return entity_exists(IamKind::kUser, user);
    for (const AccessKey* key : users_->first_keys())
      if (clashes(key->user_id, key->display_name, {}) && !iam_->find(IamKind::kUser, key->user_id))
        return entity_exists(IamKind::kUser, user);
    return {};
  };
  return {"user name " + lower(user.name()), std::move(check)};
}

Task<Status> Accounts::create(IamKind kind, rows::IamRow row, TimePoint deadline, NameClash clash) {
  const ControlWrite write = entity_write(kind, row);
  const ControlGuard guard = name_guard(row, kind == IamKind::kUser ? clash : NameClash::kNone);
  if (tables_.get(write.table, write.key) || (guard.check && !guard.check()))
    co_return entity_exists(kind, row);
  // An earlier user with this ID may have left permissions behind when its last key was deleted.
  std::vector<ControlWrite> leftovers;
  if (kind == IamKind::kUser && !users_->display_name(row.id())) {
    leftovers = belongings_of(row.id());
    if (tables_.get(kQuotaTable, row.id())) leftovers.push_back({kQuotaTable, row.id()});
  }
  std::erase_if(leftovers,
                [](const ControlWrite& one) { return one.key.ends_with(kRevocationPolicy); });
  const Status stored = co_await tables_.replace_if(write, std::nullopt, guard, deadline);
  if (stored.is(ErrorCode::kConflict)) co_return entity_exists(kind, row);
  if (!stored || leftovers.empty()) co_return stored;
  co_return co_await tables_.write_all(std::move(leftovers), extended(deadline));
}

Task<Status> Accounts::change(IamKind kind, rows::IamRow row, TimePoint deadline) {
  const ControlWrite write = entity_write(kind, row);
  const std::optional<std::string> stored = tables_.get(write.table, write.key);
  // A user who has only keys gets a row now.
  if (!stored && (kind != IamKind::kUser || !users_->display_name(row.id())))
    co_return fail(ErrorCode::kNotFound, title_of_entity(kind, row) + " does not exist");
  co_return co_await tables_.replace(write.table, write.key, stored, write.value, deadline);
}

Task<Status> Accounts::rename(IamKind kind, rows::IamRow row, std::string name,
                              TimePoint deadline) {
  std::string old_name = row.name();
  row.set_name(std::move(name));
  if (kind == IamKind::kUser && row.name() != old_name)
    return rename_user(std::move(row), std::move(old_name), deadline);
  if (lower(row.name()) == lower(old_name)) return change(kind, std::move(row), deadline);
  return rename_group(std::move(row), std::move(old_name), deadline);
}

// The row comes last, so that a request that has failed halfway can be repeated with the old name.
Task<Status> Accounts::rename_user(rows::IamRow row, std::string old_name, TimePoint deadline) {
  const ControlWrite write = entity_write(IamKind::kUser, row);
  const ControlGuard guard = name_guard(row, NameClash::kIgnoringCase);
  const std::optional<std::string> stored = tables_.get(write.table, write.key);
  CO_TRY_STATUS(guard.check());
  CO_TRY_STATUS(co_await rename_keys(row.id(), row.name(), deadline));
  const Status done = co_await tables_.replace_if(write, stored, guard, extended(deadline));
  if (done.is(ErrorCode::kAlreadyExists) || done.is(ErrorCode::kConflict)) {
    const IamRef now = iam_->find(IamKind::kUser, row.id());
    CO_TRY_STATUS(co_await rename_keys(row.id(), now ? now->name() : old_name, deadline));
  }
  co_return done;
}

Task<Status> Accounts::rename_keys(std::string user_id, std::string name, TimePoint deadline) {
  for (const AccessKey& listed : keys_of(user_id)) {
    std::optional<AccessKey> key = users_->find(listed.access_key);
    if (!key || key->display_name == name) continue;
    key->display_name = name;
    CO_TRY_STATUS(co_await change_key(std::move(*key), extended(deadline)));
  }
  co_return Status();
}

// Groups and their memberships are stored by name, so all of them move.
Task<Status> Accounts::rename_group(rows::IamRow row, std::string old_name, TimePoint deadline) {
  const std::string old_key = iam_key(IamKind::kGroup, old_name);
  const std::vector<std::string> parents{old_key};
  CO_TRY_STATUS(co_await create(IamKind::kGroup, row, deadline));
  const ControlWrite written = entity_write(IamKind::kGroup, row);
  CO_TRY_STATUS(co_await check_parents(parents, written, deadline));
  auto wanted = [this, old_key, old_name, name = row.name()] {
    std::vector<ControlWrite> writes{{kIamTable, old_key}};
    for (const std::string& id : iam_->linked(Iam::Link::kGroup, old_name)) {
      writes.push_back({kIamTable, iam_key(Iam::Link::kGroup, id, name), "1"});
      writes.push_back({kIamTable, iam_key(Iam::Link::kGroup, id, old_name)});
    }
    return writes;
  };
  co_return co_await revoke(wanted, extended(deadline));
}

// The IDs of a group's members, or of those who have a managed policy.
std::vector<std::string> Accounts::users_of(IamKind kind, const rows::IamRow& row) const {
  if (kind != IamKind::kGroup && kind != IamKind::kPolicy) return {};
  const auto [link, to] = link_to(kind, row);
  return iam_->linked(link, to);
}

std::vector<ControlWrite> Accounts::belongings_of(const std::string& id) const {
  std::vector<ControlWrite> removals;
  for (const AccessKey& key : keys_of(id))
    for (ControlWrite& one : users_->removal_of(key.access_key)) removals.push_back(std::move(one));
  for (const Iam::Link link : {Iam::Link::kPolicy, Iam::Link::kGroup})
    for (const std::string& to : iam_->links(link, id))
      removals.push_back({kIamTable, iam_key(link, id, to)});
  if (const auto own = policies_->own(id))
    for (const auto& [name, policy] : *own)
      removals.push_back({kPolicyTable, policy_row(id, name)});
  return removals;
}

Task<Status> Accounts::remove(IamKind kind, rows::IamRow row, Belongings belongings,
                              Buckets& buckets, TimePoint deadline) {
  auto refuse = [&](const std::string& why) {
    return fail(ErrorCode::kPreconditionFailed,
                fmt::format("cannot delete {}: {}", title_of_entity(kind, row), why));
  };
  if (belongings == Belongings::kRefuse) {
    if (!keys_of(row.id()).empty()) co_return refuse("delete its access keys first");
    if (!iam_->links(Iam::Link::kGroup, row.id()).empty())
      co_return refuse("remove it from its groups first");
    if (!belongings_of(row.id()).empty()) co_return refuse("delete and detach its policies first");
  }
  for (const std::string& id : users_of(kind, row)) {
    if (!users_->display_name(id) && row_key_of(id).empty()) continue;  // ended with its last key
    co_return refuse(kind == IamKind::kGroup ? "remove its members first"
                                             : "detach it from all users, groups and roles first");
  }
  if (kind == IamKind::kUser || kind == IamKind::kRole) {
    CO_TRY(const std::vector<BucketRef> all, co_await buckets.all(deadline));
    for (const BucketRef& bucket : all)
      if (bucket->owner == row.id())
        co_return refuse(fmt::format(
            "it owns bucket {0}; transfer that first with: covey bucket give {0} --user USER",
            bucket->name));
  }
  auto wanted = [this, kind, row] {
    std::vector<ControlWrite> removals = belongings_of(row.id());
    const auto [link, to] = link_to(kind, row);
    for (const std::string& id : users_of(kind, row))
      removals.push_back({kIamTable, iam_key(link, id, to)});
    if (tables_.get(kQuotaTable, row.id())) removals.push_back({kQuotaTable, row.id()});
    removals.push_back({kIamTable, entity_key(kind, row)});
    return removals;
  };
  co_return co_await revoke(wanted, deadline);
}

}  // namespace covey
