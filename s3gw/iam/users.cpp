// Users and their access keys: the same that `covey user` and `covey key` show.
#include <algorithm>

#include "s3gw/iam/actions.h"
#include "s3gw/iam/entity.h"
#include "s3gw/ops/text.h"
#include "store/objects/users/key_terms.h"

namespace covey {
namespace {

constexpr size_t kKeysOfUserMax = 20;

std::unexpected<Error> no_such_access_key(const std::string& id) {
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
  rows::IamRow row = new_row(call, IamKind::kUser, std::move(name), std::move(path));
  CO_TRY_STATUS(add_tags(call, row));
  CO_TRY_STATUS(co_await keep_new(call, IamKind::kUser, row));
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
  for (const rows::IamRow& row : call.deps.accounts.all_users()) {
    if (!row.path().starts_with(prefix)) continue;
    XmlWriter xml;
    xml.text().clear();
    write_common(xml, IamKind::kUser, row);
    entries.push_back({row.name() + " " + row.id(), xml.take()});
  }
  co_return write_page(call, "Users", std::move(entries));
}

Task<Status> update_user(IamCall& call) { return update_named(call, IamKind::kUser); }

Task<Status> delete_user(IamCall& call) {
  CO_TRY(const rows::IamRow row, find_named(call, IamKind::kUser));
  co_return co_await delete_entity(call, IamKind::kUser, row);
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
  if (call.deps.accounts.keys_of(row.id()).size() >= kKeysOfUserMax)
    co_return s3_error(S3Code::kLimitExceeded, "A user can have at most 20 access keys.");
  AccessKey key = call.deps.accounts.new_key(row.id());
  key.display_name = row.name();
  CO_TRY_STATUS(co_await call.deps.accounts.create_key(key, call.soon()));
  call.xml.open("AccessKey");
  write_key(call.xml, key, true);
  call.xml.close("AccessKey");
  co_return Status();
}

Task<Status> list_access_keys(IamCall& call) {
  CO_TRY(const rows::IamRow row, find_named(call, IamKind::kUser));
  std::vector<IamEntry> entries;
  for (const AccessKey& key : call.deps.accounts.keys_of(row.id())) {
    XmlWriter xml;
    xml.text().clear();
    write_key(xml, key, false);
    entries.push_back({key.access_key, xml.take()});
  }
  co_return write_page(call, "AccessKeyMetadata", std::move(entries));
}

Task<Status> update_access_key(IamCall& call) {
  CO_TRY(const AccessKey key, named_key(call));
  const std::string status = call.text("Status");
  if (!has_word("Active Inactive", status))
    co_return s3_error(S3Code::kValidationError,
                       "The parameter Status must be Active or Inactive.");
  co_return co_await call.deps.accounts.set_key_disabled(key.access_key, status == "Inactive",
                                                         call.soon());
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
  const std::vector<rows::IamRow> users = call.deps.iam.find(IamKind::kUser, key.user_id)
                                              ? std::vector<rows::IamRow>()
                                              : call.deps.accounts.all_users();
  if (const auto user = std::ranges::find(users, key.user_id, &rows::IamRow::id);
      user != users.end()) {
    // The key is revoked even if that fails. After a conflict, another request has stored the user.
    (void)co_await keep(call, IamKind::kUser, *user);
  }
  co_return co_await call.deps.accounts.delete_key(key.access_key, call.soon());
}

}  // namespace covey
