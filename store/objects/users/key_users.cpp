#include "store/objects/users/key_users.h"

#include <sodium.h>

#include <algorithm>

#include "base/core/check.h"
#include "base/core/ids.h"
#include "base/core/log.h"
#include "proto/iam.pb.h"
#include "store/objects/users/key_terms.h"

namespace covey {
namespace {

constexpr size_t kAccessKeyBytesMin = 2, kAccessKeyBytesMax = 128, kSecretBytesMin = 8,
                 kSecretBytesMax = 128;

std::string random_text(size_t size, std::string_view alphabet) {
  std::string text;
  for (size_t i = 0; i < size; ++i) {
    text.push_back(alphabet[randombytes_uniform(static_cast<uint32_t>(alphabet.size()))]);
  }
  return text;
}

// Access keys stand in headers and URLs; secrets only in configuration files.
bool printable(std::string_view text) {
  return std::all_of(text.begin(), text.end(),
                     [](char c) { return c > ' ' && c < 127 && c != '/' && c != ','; });
}

}  // namespace

Status check_access_key(std::string_view access_key, std::string_view secret_key) {
  if (access_key.size() >= kAccessKeyBytesMin && access_key.size() <= kAccessKeyBytesMax &&
      secret_key.size() >= kSecretBytesMin && secret_key.size() <= kSecretBytesMax &&
      printable(access_key))
    return {};
  return fail(ErrorCode::kInvalid,
              "an access key must have 2 to 128 printable characters other than '/' and ',', and a "
              "secret key must have 8 to 128 characters");
}

std::string disabled_key_row(const AccessKey& key) {
  return key.access_key + "/" + std::to_string(key.created.ms);
}

KeyUsers::KeyUsers(ControlTables& tables, const std::vector<std::string>& cluster_secrets)
    : tables_(tables), sealer_("covey access keys 1") {
  use_secrets(cluster_secrets);
  tables_.on_change(kKeyTable, [this](std::string_view access_key) { reload(access_key); });
  tables_.on_change(kDisabledKeyTable,
                    [this](std::string_view row) { reload(row.substr(0, row.find('/'))); });
}

void KeyUsers::use_secrets(const std::vector<std::string>& cluster_secrets) {
  sealer_.use_secrets(cluster_secrets);
  for (const auto& [access_key, row] : tables_.list(kKeyTable)) reload(access_key);
}

void KeyUsers::reload(std::string_view access_key) {
  auto row = tables_.get(kKeyTable, access_key);
  auto unsealed = row ? unseal(access_key, *row) : std::nullopt;
  std::string name(access_key);
  if (unsealed && unsealed->under_other) {
    to_reseal_.insert(name);
  } else {
    to_reseal_.erase(name);
  }
  if (const auto old = keys_.find(name); old != keys_.end()) {
    const auto user = by_user_.find(old->second.user_id);
    user->second.erase({old->second.created.ms, name});
    if (user->second.empty()) by_user_.erase(user);
    keys_.erase(old);
  }
  if (!unsealed) return;
  const AccessKey& key = keys_[name] = std::move(unsealed->key);
  by_user_[key.user_id][{key.created.ms, key.access_key}] = &key;
}

std::optional<KeyUsers::Unsealed> KeyUsers::unseal(std::string_view access_key,
                                                   std::string_view bytes_of_row) const {
  rows::AccessKeyRow row;
  if (!row.ParseFromArray(bytes_of_row.data(), static_cast<int>(bytes_of_row.size())))
    return std::nullopt;
  auto opened = sealer_.open(row.sealed_secret(), access_key);
  if (!opened) {
    log_error("cannot decrypt access key {} with the cluster secret; import it again", access_key);
    return std::nullopt;
  }
  Unsealed unsealed;
  unsealed.under_other = opened->under_other;
  AccessKey& key = unsealed.key;
  key.secret_key = std::move(opened->plain);
  key.access_key = std::string(access_key);
  key.user_id = row.user_id();
  key.display_name = row.display_name();
  key.create_buckets = row.create_buckets();
  key.created = {row.created_ms()};
  key.terms = terms_in(row);
  key.secret_version = row.secret_version();
  if (tables_.get(kDisabledKeyTable, disabled_key_row(key))) {
    KeyTerms terms = terms_of(key);
    terms.disabled = true;
    set_terms(key, std::move(terms));
  }
  return unsealed;
}

std::string KeyUsers::sealed_row(const AccessKey& key) const {
  rows::AccessKeyRow row;
  row.set_user_id(key.user_id);
  row.set_display_name(key.display_name);
  row.set_sealed_secret(sealer_.seal(key.secret_key, key.access_key));
  row.set_create_buckets(key.create_buckets);
  row.set_created_ms(key.created.ms);
  row.set_secret_version(key.secret_version);
  if (key.terms) put_terms(*key.terms, row);
  return row.SerializeAsString();
}

Task<Status> KeyUsers::reseal(TimePoint deadline) {
  std::vector<std::string> waiting(to_reseal_.begin(), to_reseal_.end());
  for (const std::string& access_key : waiting) {
    auto it = keys_.find(access_key);
    if (it == keys_.end() || !to_reseal_.contains(access_key)) continue;
    rows::AccessKeyRow row;
    row.ParseFromString(*tables_.get(kKeyTable, access_key));
    row.set_sealed_secret(sealer_.seal(it->second.secret_key, access_key));
    Status done =
        co_await tables_.rewrite(kKeyTable, access_key, row.SerializeAsString(), deadline);
    if (!done && !done.is(ErrorCode::kNotFound)) co_return done;
  }
  co_return Status();
}

std::optional<AccessKey> KeyUsers::find(std::string_view access_key) const {
  auto it = keys_.find(std::string(access_key));
  if (it == keys_.end()) return std::nullopt;
  return it->second;
}

std::optional<std::string> KeyUsers::display_name(std::string_view user_id) const {
  if (const auto user = by_user_.find(user_id); user != by_user_.end())
    return user->second.begin()->second->display_name;
  return name_of_other_ ? name_of_other_(user_id) : std::nullopt;
}

std::vector<AccessKey> KeyUsers::keys_of(std::string_view user_id) const {
  std::vector<AccessKey> keys;
  if (const auto user = by_user_.find(user_id); user != by_user_.end())
    for (const auto& [age, key] : user->second) keys.push_back(*key);
  std::ranges::sort(keys, {}, &AccessKey::access_key);
  return keys;
}

std::vector<const AccessKey*> KeyUsers::first_keys() const {
  std::vector<const AccessKey*> first;
  first.reserve(by_user_.size());
  for (const auto& [user_id, keys] : by_user_) first.push_back(keys.begin()->second);
  return first;
}

std::vector<AccessKey> KeyUsers::list() const {
  std::vector<AccessKey> all;
  for (const auto& [access_key, key] : keys_) all.push_back(key);
  std::sort(all.begin(), all.end(),
            [](const AccessKey& a, const AccessKey& b) { return a.access_key < b.access_key; });
  return all;
}

std::vector<ControlWrite> KeyUsers::removal_of(const std::string& access_key) const {
  std::vector<ControlWrite> removals{{kKeyTable, access_key}};
  const std::optional<AccessKey> key = find(access_key);
  if (key && tables_.get(kDisabledKeyTable, disabled_key_row(*key)))
    removals.push_back({kDisabledKeyTable, disabled_key_row(*key)});
  return removals;
}

AccessKey KeyUsers::generate(std::string display_name, WallTime now) {
  static constexpr std::string_view kUpper = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
  static constexpr std::string_view kMixed =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
  AccessKey key;
  key.access_key = "CV" + random_text(18, kUpper);
  key.secret_key = random_text(40, kMixed);
  std::string id(32, '\0');
  randombytes_buf(id.data(), id.size());
  key.user_id = hex_encode(id);
  key.display_name = std::move(display_name);
  key.created = now;
  return key;
}

}  // namespace covey
