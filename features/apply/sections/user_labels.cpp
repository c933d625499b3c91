#include "features/apply/sections/user_labels.h"

#include <fmt/format.h>

#include "base/core/text.h"
#include "s3gw/auth/sigv4.h"
#include "store/policy/context.h"

namespace covey {

static constexpr size_t kIdDigits = 64;  // of a generated id

std::string id_from_name(std::string_view name) {
  return sigv4::sha256_hex(fmt::format("covey user {}", name));
}

UserLabels::UserLabels(Accounts& accounts, const FileContents& file, const std::string& root_key) {
  const std::map<std::string, FileEntry>& in_file = file.sections.at("user");
  for (const IamRef& user : accounts.iam().list(IamKind::kUser)) names_[user->id()] = user->name();
  // Each key has a name. A user without a row is called as the first key.
  std::vector<AccessKey> keys = accounts.users().list();
  std::ranges::sort(keys, {},
                    [](const AccessKey& key) { return std::tie(key.created.ms, key.access_key); });
  for (const AccessKey& key : keys) names_.emplace(key.user_id, key.display_name);
  for (const IamRef& role : accounts.iam().list(IamKind::kRole))
    add(role->id(), "role/" + role->name());
  add(kSsoRoleId, std::string("role/") + kSsoRole);

  for (const auto& [label, entry] : in_file)
    if (const std::string id = entry.fields.value("id", label); names_.contains(id)) add(id, label);
  // A user whom `mc admin` has named like its root leaves the name to the root.
  for (const IamRef& user : accounts.iam().list(IamKind::kUser)) {
    const auto root = names_.find(user->minio_root());
    if (root != names_.end() && root->first != user->id() && root->second == user->name())
      add(user->id(), user->id());
  }
  const std::optional<AccessKey> root = accounts.users().find(root_key);
  if (root && !labels_.contains(root->user_id) && file.sections.at("key").contains(root_key)) {
    const std::string label = file.sections.at("key").at(root_key).fields.value("user", "");
    auto has_name = [&label](const auto& user) { return user.second == label; };
    const bool is_exported = in_file.contains(label) && in_file.at(label).fields.contains("id");
    if (is_exported && !ids_.contains(label) && std::ranges::none_of(names_, has_name))
      add(root->user_id, label);
  }
  std::map<std::string, std::vector<std::string>> by_name;
  for (const auto& [id, name] : names_)
    if (!labels_.contains(id)) by_name[name].push_back(id);
  for (const auto& [name, ids] : by_name) {
    const bool is_unique = ids.size() == 1 && !ids_.contains(name) && !name.starts_with("role/");
    if (!is_unique && !ids_.contains(name)) ambiguous_.insert(name);
    for (const std::string& id : ids) add(id, is_unique ? name : id);
  }
  for (const auto& [label, entry] : in_file) {
    std::string id = entry.fields.value("id", "");
    if (id.empty()) id = id_from_name(label);
    if (!ids_.contains(label)) add(id, label);
    if (!labels_.contains(id)) local_ids_[id] = ids_.at(label);
  }
}

std::string UserLabels::with_local_ids(std::string document) const {
  auto replace = [&document](const std::string& from, const std::string& to) {
    for (size_t at = 0; (at = document.find(from, at)) != document.npos; at += to.size())
      document.replace(at, from.size(), to);
  };
  // Only whole values and the account of an ARN: object keys stay as they are.
  for (const auto& [given, local] : local_ids_) {
    replace("::" + account_of(given) + ":", "::" + account_of(local) + ":");
    replace('"' + account_of(given) + '"', '"' + account_of(local) + '"');
    if (given.size() == kIdDigits) replace('"' + given + '"', '"' + local + '"');
  }
  return document;
}

void UserLabels::add(const std::string& id, const std::string& label) {
  labels_.emplace(id, label), ids_.emplace(label, id), by_account_.emplace(account_of(id), label);
}

std::string UserLabels::label_of(const std::string& id) const {
  const auto at = labels_.find(id);
  return at == labels_.end() ? id : at->second;
}

std::string UserLabels::id_of(const std::string& label) const {
  const auto at = ids_.find(label);
  return at == ids_.end() ? label : at->second;
}

std::string UserLabels::label_of_account(const std::string& account) const {
  const auto at = by_account_.find(account);
  return at == by_account_.end() ? account : at->second;
}

std::string UserLabels::account_named(const std::string& name) const {
  if (ids_.contains(name)) return account_of(ids_.at(name));
  return account_of(name) == name ? name : "";
}

bool UserLabels::knows(const std::string& label) const {
  const bool is_gone = label.size() == kIdDigits && !labels_.contains(label) &&
                       std::ranges::all_of(label, [](char c) { return hex_digit(c) >= 0; });
  return ids_.contains(label) || is_gone;
}

}  // namespace covey
