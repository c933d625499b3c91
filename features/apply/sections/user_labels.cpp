#include "features/apply/sections/user_labels.h"

#include <fmt/format.h>

#include "base/core/text.h"
#include "s3gw/auth/sigv4.h"
#include "store/policy/context.h"

namespace covey {

std::string id_from_name(std::string_view name) {
  return sigv4::sha256_hex(fmt::format("covey user {}", name));
}

UserLabels::UserLabels(Accounts& accounts, const std::map<std::string, FileEntry>& in_file) {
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
  std::map<std::string, std::vector<std::string>> by_name;
  for (const auto& [id, name] : names_)
    if (!labels_.contains(id)) by_name[name].push_back(id);
  for (const auto& [name, ids] : by_name) {
    const bool is_unique = ids.size() == 1 && !ids_.contains(name) && !name.starts_with("role/");
    if (!is_unique && !ids_.contains(name)) ambiguous_.insert(name);
    for (const std::string& id : ids) add(id, is_unique ? name : id);
  }
  for (const auto& [label, entry] : in_file) {
    const std::string id = entry.fields.value("id", "");
    if (!ids_.contains(label)) add(id.empty() ? id_from_name(label) : id, label);
  }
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
  constexpr size_t kIdDigits = 64;
  const bool is_gone = label.size() == kIdDigits && !labels_.contains(label) &&
                       std::ranges::all_of(label, [](char c) { return hex_digit(c) >= 0; });
  return ids_.contains(label) || is_gone;
}

}  // namespace covey
