// Users and their access keys: the same that `covey user` and `covey key` show.
#include <algorithm>

#include "proto/protocol.h"
#include "s3gw/iam/actions.h"
#include "s3gw/iam/entity.h"
#include "s3gw/ops/text.h"
#include "store/objects/users/key_terms.h"
#include "store/objects/users/key_users.h"
#include "store/table/control_edit.h"

namespace covey {
namespace {

constexpr size_t kKeysOfUserMax = 20;

std::vector<AccessKey> keys_of(const IamCall& call, const std::string& user_id) {
  std::vector<AccessKey> keys;
  for (AccessKey& key : call.deps.users.list())
    if (key.user_id == user_id) keys.push_back(std::move(key));
  return keys;
}

// Two names that differ in nothing but their case are one to AWS.
Status check_free(const IamCall& call, const std::string& name) {
  for (const rows::IamRow& row : all_users(call))
    if (lower(row.name()) == lower(name))
      return s3_error(S3Code::kEntityAlreadyExists, "User with name " + name + " already exists.");
  return {};
}

tl::unexpected<Error> no_such_access_key(const std::string& id) {
  return s3_error(S3Code::kNoSuchEntity, "The Access Key with id " + id + " cannot be found.");
}

// The key that the request names, and whose it is.
Result<AccessKey> named_key(const IamCall& call) {
  TRY(const std::string id, call.needed("AccessKeyId", 128));
  const auto key = call.deps.users.find(id);
  if (key && call.has("UserName")) {
    TRY(const rows::IamRow user, find_named(call, IamKind::kUser));
    if (user.id() == key->user_id) return *key;
  } else if (key && key->user_id == call.who().user_id) {
    return *key;
  }
  return no_such_access_key(id);
}

void write_user(IamCall& call, const rows::IamRow& row) {
  call.xml.open("User");
  write_entity(call.xml, IamKind::kUser, row);
  call.xml.close("User");
}

}  // namespace

Task<Status> create_user(IamCall& call) {
  CO_TRY(std::string name, read_new_name(call, IamKind::kUser));
  CO_TRY(std::string path, read_path(call));
  CO_TRY_STATUS(refuse_boundary(call));
  CO_TRY_STATUS(check_free(call, name));
  rows::IamRow row = new_row(call, IamKind::kUser, std::move(name), std::move(path));
  CO_TRY_STATUS(add_tags(call, row));
  CO_TRY_STATUS(co_await keep(call, IamKind::kUser, row));
  write_user(call, row);
  co_return Status();
}

Task<Status> get_user(IamCall& call) {
  CO_TRY(const rows::IamRow row, find_named(call, IamKind::kUser));
  write_user(call, row);
  co_return Status();
}

Task<Status> list_users(IamCall& call) {
  const std::string prefix = call.text("PathPrefix");
  std::vector<IamEntry> entries;
  for (const rows::IamRow& row : all_users(call)) {
    if (!row.path().starts_with(prefix)) continue;
    XmlWriter xml;
    xml.text().clear();
    write_common(xml, IamKind::kUser, row);
    entries.push_back({row.name() + " " + row.id(), xml.take()});
  }
  co_return write_page(call, "Users", std::move(entries));
}

Task<Status> update_user(IamCall& call) {
  CO_TRY(rows::IamRow row, find_named(call, IamKind::kUser));
  if (call.has("NewPath")) {
    CO_TRY(std::string path, read_path(call, "NewPath"));
    row.set_path(path);
  }
  const std::string name = call.text("NewUserName");
  if (!name.empty() && name != row.name()) {
    CO_TRY_STATUS(check_name("NewUserName", name));
    if (lower(name) != lower(row.name())) {
      CO_TRY_STATUS(check_free(call, name));
    }
    row.set_name(name);
    const IamRef stored = call.deps.iam.find(IamKind::kUser, row.id());
    for (const AccessKey& listed : keys_of(call, row.id())) {
      std::optional<AccessKey> key = call.deps.users.find(listed.access_key);
      if (!key) continue;  // deleted during this loop
      key->display_name = name;
      CO_TRY_STATUS(co_await call.deps.users.change(std::move(*key), call.soon()));
    }
    if (call.deps.iam.find(IamKind::kUser, row.id()) != stored) co_return edit_conflict();
  }
  co_return co_await keep(call, IamKind::kUser, std::move(row));
}

Task<Status> delete_user(IamCall& call) {
  CO_TRY(const rows::IamRow row, find_named(call, IamKind::kUser));
  const char* left = !keys_of(call, row.id()).empty()                            ? "access keys"
                     : !call.deps.iam.links(Iam::Link::kGroup, row.id()).empty() ? "groups"
                                                                                 : nullptr;
  if (left)
    co_return s3_error(S3Code::kDeleteConflict,
                       std::string("Cannot delete entity, must delete ") + left + " first.");
  CO_TRY_STATUS(check_no_policies(call, row.id()));
  CO_TRY_STATUS(co_await check_no_buckets(call, row.id()));
  co_return co_await call.deps.iam.remove(IamKind::kUser, row.id(), call.soon());
}

// ---- access keys

static void write_key(XmlWriter& xml, const AccessKey& key, bool with_secret) {
  xml.element("UserName", key.display_name);
  xml.element("AccessKeyId", key.access_key);
  xml.element("Status", key.terms && key.terms->disabled ? "Inactive" : "Active");
  if (with_secret) xml.element("SecretAccessKey", key.secret_key);
  xml.raw_element("CreateDate", iso8601(key.created));
}

Task<Status> create_access_key(IamCall& call) {
  CO_TRY(const rows::IamRow row, find_named(call, IamKind::kUser));
  const std::vector<AccessKey> others = keys_of(call, row.id());
  if (others.size() >= kKeysOfUserMax)
    co_return s3_error(S3Code::kLimitExceeded, "A user has at most 20 access keys.");
  AccessKey key = KeyUsers::generate(row.name(), call.now());
  key.user_id = row.id();
  for (const AccessKey& other : others) key.create_buckets &= other.create_buckets;
  AccessKey made = key;
  CO_TRY_STATUS(co_await call.deps.users.put(std::move(made), call.soon()));
  call.xml.open("AccessKey");
  write_key(call.xml, key, true);
  call.xml.close("AccessKey");
  co_return Status();
}

Task<Status> list_access_keys(IamCall& call) {
  CO_TRY(const rows::IamRow row, find_named(call, IamKind::kUser));
  std::vector<IamEntry> entries;
  for (const AccessKey& key : keys_of(call, row.id())) {
    XmlWriter xml;
    xml.text().clear();
    write_key(xml, key, false);
    entries.push_back({key.access_key, xml.take()});
  }
  co_return write_page(call, "AccessKeyMetadata", std::move(entries));
}

Task<Status> update_access_key(IamCall& call) {
  CO_TRY(AccessKey key, named_key(call));
  const std::string status = call.text("Status");
  if (!has_word("Active Inactive", status))
    co_return s3_error(S3Code::kValidationError, "The parameter Status is Active or Inactive.");
  KeyTerms terms = terms_of(key);
  terms.disabled = status == "Inactive";
  set_terms(key, std::move(terms));
  const auto& level = call.call.gateway.settings().level;
  if (needs_limits_level(key) && level && level() < kKeyLimitsLevel)
    co_return s3_error(S3Code::kNotImplemented,
                       "Some nodes run a release that cannot make a key inactive: upgrade them, "
                       "or delete the key.");
  co_return co_await call.deps.users.change(std::move(key), call.soon());
}

// What it was used for last stands in the access log alone (docs/operate/logs.md).
Task<Status> get_access_key_last_used(IamCall& call) {
  CO_TRY(const std::string id, call.needed("AccessKeyId", 128));
  const auto key = call.deps.users.find(id);
  if (!key) co_return no_such_access_key(id);
  call.xml.element("UserName", key->display_name);
  call.xml.open("AccessKeyLastUsed");
  call.xml.element("Region", "N/A");
  call.xml.element("ServiceName", "N/A");
  call.xml.close("AccessKeyLastUsed");
  co_return Status();
}

// The user stays when the last key is deleted: only DeleteUser deletes users.
Task<Status> delete_access_key(IamCall& call) {
  CO_TRY(const AccessKey key, named_key(call));
  if (!call.deps.iam.find(IamKind::kUser, key.user_id)) {
    for (rows::IamRow& row : all_users(call)) {
      if (row.id() != key.user_id) continue;
      rows::IamRow kept = std::move(row);
      const Status stored = co_await keep(call, IamKind::kUser, std::move(kept));
      // After a conflict, another request has stored the user.
      if (!stored && !stored.is(ErrorCode::kConflict)) co_return stored;
      break;
    }
  }
  const Status removed = co_await call.deps.users.remove(key.access_key, call.soon());
  if (removed.is(ErrorCode::kNotFound)) co_return no_such_access_key(key.access_key);
  co_return removed;
}

}  // namespace covey
