#include "store/objects/users/key_users.h"

#include <sodium.h>

#include <algorithm>

#include "base/core/check.h"
#include "base/core/ids.h"
#include "base/core/log.h"
#include "proto/iam.pb.h"
#include "store/objects/users/key_terms.h"
#include "store/table/control_edit.h"

namespace covey {
namespace {

constexpr char kKeyTable[] = "keys";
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
  return fail(
      ErrorCode::kInvalid,
      "an access key has 2 to 128 printable characters without '/' and ',', a secret 8 to 128");
}

KeyUsers::KeyUsers(ControlTables& tables, const std::vector<std::string>& cluster_secrets)
    : tables_(tables), sealer_("covey access keys 1") {
  use_secrets(cluster_secrets);
  tables_.on_change(kKeyTable, [this](std::string_view access_key) { reload(access_key); });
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
  if (unsealed) {
    keys_[name] = std::move(unsealed->key);
  } else {
    keys_.erase(name);
  }
}

std::optional<KeyUsers::Unsealed> KeyUsers::unseal(std::string_view access_key,
                                                   std::string_view bytes_of_row) const {
  rows::AccessKeyRow row;
  if (!row.ParseFromArray(bytes_of_row.data(), static_cast<int>(bytes_of_row.size())))
    return std::nullopt;
  auto opened = sealer_.open(row.sealed_secret(), access_key);
  if (!opened) {
    log_error("access key {} was sealed under another cluster secret: import it again", access_key);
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
  return unsealed;
}

std::string KeyUsers::sealed_row(const AccessKey& key) const {
  rows::AccessKeyRow row;
  row.set_user_id(key.user_id);
  row.set_display_name(key.display_name);
  row.set_sealed_secret(sealer_.seal(key.secret_key, key.access_key));
  row.set_create_buckets(key.create_buckets);
  row.set_created_ms(key.created.ms);
  if (key.terms) put_terms(*key.terms, row);
  return row.SerializeAsString();
}

Task<Status> KeyUsers::reseal(TimePoint deadline) {
  std::vector<std::string> waiting(to_reseal_.begin(), to_reseal_.end());
  for (const std::string& access_key : waiting) {
    auto it = keys_.find(access_key);
    if (it == keys_.end() || !to_reseal_.contains(access_key)) continue;
    std::string row = sealed_row(it->second);
    Status done = co_await tables_.rewrite(kKeyTable, access_key, std::move(row), deadline);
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
  for (const auto& [access_key, key] : keys_) {
    if (key.user_id == user_id) return key.display_name;
  }
  return name_of_other_ ? name_of_other_(user_id) : std::nullopt;
}

std::vector<AccessKey> KeyUsers::list() const {
  std::vector<AccessKey> all;
  for (const auto& [access_key, key] : keys_) all.push_back(key);
  std::sort(all.begin(), all.end(),
            [](const AccessKey& a, const AccessKey& b) { return a.access_key < b.access_key; });
  return all;
}

Task<Status> KeyUsers::put(AccessKey key, TimePoint deadline) {
  CO_TRY_STATUS(check_access_key(key.access_key, key.secret_key));
  if (key.user_id.empty() || key.user_id.size() > kSecretBytesMax)
    co_return fail(ErrorCode::kInvalid, "the id of a user has 1 to 128 characters");
  CO_TRY_STATUS(co_await tables_.confirm(deadline));
  if (tables_.get(kKeyTable, key.access_key))
    co_return fail(ErrorCode::kAlreadyExists, "this access key exists");
  // The policies of a user from MinIO are written for MinIO's rules, whichever key signs.
  rows::IamRow user;
  user.ParseFromString(tables_.get("iam", "user " + key.user_id).value_or(""));
  KeyTerms terms = terms_of(key);
  if (terms.minio_root.empty()) terms.minio_root = user.minio_root();
  set_terms(key, std::move(terms));
  co_return co_await edit_row(tables_, kKeyTable, key.access_key, sealed_row(key), deadline);
}

Task<Status> KeyUsers::change(AccessKey key, TimePoint deadline) {
  CO_TRY_STATUS(check_access_key(key.access_key, key.secret_key));
  if (!tables_.get(kKeyTable, key.access_key))
    co_return fail(ErrorCode::kNotFound, "no such access key");
  co_return co_await edit_row(tables_, kKeyTable, key.access_key, sealed_row(key), deadline);
}

Task<Status> KeyUsers::remove(std::string access_key, TimePoint deadline) {
  CO_TRY_STATUS(co_await tables_.confirm(deadline));
  if (!tables_.get(kKeyTable, access_key))
    co_return fail(ErrorCode::kNotFound, "no such access key");
  co_return co_await remove_row(tables_, kKeyTable, std::move(access_key), deadline);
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
