#include "store/crypt/encryption_keys.h"

#include <sodium.h>

#include <algorithm>

#include "base/core/check.h"
#include "base/core/text.h"
#include "store/crypt/sealed_text.h"
#include "store/crypt/unsigned_bytes.h"

namespace covey {
namespace {

std::string random_bytes(size_t size) {
  std::string made(size, '\0');
  randombytes_buf(made.data(), size);
  return made;
}

// What a client hears; operators find more in the status.
std::unexpected<Error> not_opened(const std::string& name, const Error& why) {
  std::string told;
  switch (why.code) {
    case ErrorCode::kCancelled: return std::unexpected<Error>(why);
    case ErrorCode::kUnavailable:
      told = "The key management service for the encryption key '" + name +
             "' is not responding. Please try again later.";
      break;
    default:
      told = "The key management service failed to decrypt the encryption key '" + name +
             "'. Please contact your administrator.";
  }
  return fail(ErrorCode::kUnavailable, std::move(told), "ServiceUnavailable");
}

Status check_name(std::string_view name) {
  if (is_word(name, "/_-.", kKeyNameBytesMax)) return {};
  return fail(
      ErrorCode::kInvalid,
      "an encryption key name must consist of 1 to 256 letters, digits, '/', '_', '-' or '.'");
}

DataKey derived(std::string_view from, std::string_view purpose) {
  DataKey key;
  CHECK(crypto_generichash(key.data(), key.size(), unsigned_bytes(purpose), purpose.size(),
                           unsigned_bytes(from), from.size()) == 0);
  return key;
}

// What seals the key of a body is not what one is derived from.
DataKey sealing_key(std::string_view outer) { return derived(outer, "covey sealed body key 1"); }

std::string seal_key(const BodyKey& body, std::string_view outer) {
  const std::string_view key(reinterpret_cast<const char*>(body.key.data()), kClusterKeyBytes);
  return seal_text(key, {}, sealing_key(outer), random_bytes(kSealingNonceBytes));
}

std::optional<DataKey> open_key(std::string_view sealed, std::string_view outer) {
  const auto plain = open_text(sealed, {}, sealing_key(outer));
  if (!plain || plain->size() != kClusterKeyBytes) return std::nullopt;
  DataKey key;
  std::copy_n(unsigned_bytes(*plain), kClusterKeyBytes, key.data());
  return key;
}

}  // namespace

std::string_view key_name_of(std::string_view given) {
  constexpr int kArnFields = 5;  // before the resource
  for (int i = 0; given.starts_with("arn:") || i > 0; ++i) {
    if (i == kArnFields) break;
    size_t colon = given.find(':');
    if (colon == std::string_view::npos) return {};
    given.remove_prefix(colon + 1);
  }
  for (std::string_view prefix : {"key/", "alias/"})
    if (given.starts_with(prefix)) return given.substr(prefix.size());
  return given;
}

EncryptionKeys::EncryptionKeys(ControlTables& tables, Clock& clock,
                               const std::vector<std::string>& cluster_secrets)
    : tables_(tables),
      clock_(clock),
      opened_(clock),
      table_(tables, clock, opened_, cluster_secrets) {}

Task<Status> EncryptionKeys::ready(std::string name, TimePoint deadline) {
  SealedBy by{std::move(name), {}};
  CO_TRY_STATUS(co_await sealing(std::move(by), deadline));
  co_return Status();
}

Task<Result<EncryptionKeys::OuterKey>> EncryptionKeys::sealing(SealedBy by, TimePoint deadline) {
  OuterKey outer;
  if (by.client_key.empty()) {
    if (table_.newest(by.name).empty()) {
      CO_TRY_STATUS(co_await make_first(by.name, deadline));
    }
    outer.id = table_.newest(by.name);
  }
  CO_TRY(outer.key, co_await outer_key(outer.id, std::move(by.client_key), deadline));
  co_return outer;
}

Task<Status> EncryptionKeys::make_first(std::string name, TimePoint deadline) {
  CO_TRY_STATUS(co_await tables_.confirm(deadline));  // it may have been made elsewhere
  CO_TRY_STATUS(table_.usable(name));
  co_await making_.acquire();
  Status made;
  if (table_.newest(name).empty()) made = co_await add_first_version(std::move(name), deadline);
  making_.release();
  co_return made;
}

// Every PUT tries this until it succeeds. They share one draft, or drafts would fill the table.
Task<Status> EncryptionKeys::add_first_version(std::string name, TimePoint deadline) {
  std::string& tried = first_tried_[name];
  if (const KeyTable::Version* draft = table_.version(tried))
    co_return co_await table_.add(tried, *draft, deadline);
  std::string service_key = table_.service_key_of(name);
  co_return co_await add_random_version(std::move(name), std::move(service_key), deadline, &tried);
}

Task<Result<std::string>> EncryptionKeys::outer_key(std::string id, std::string client_key,
                                                    TimePoint deadline) {
  if (id.empty()) {
    if (!client_key.empty()) co_return client_key;
    co_return fail(ErrorCode::kDenied, "the customer-provided encryption key is missing",
                   "InvalidRequest");
  }
  const KeyTable::Version* found = table_.version(id);
  if (!found)
    co_return fail(ErrorCode::kDenied, "The object's encryption key has been deleted.",
                   "KMS.NotFoundException");
  CO_TRY_STATUS(table_.usable(found->name));
  if (found->service_key.empty()) co_return found->key;
  const std::string name = found->name;
  ServiceSealed sealed{found->service_key, found->key};
  auto key = co_await opened_.open(std::move(id), std::move(sealed), deadline);
  if (!key) co_return not_opened(name, key.error());
  co_return key;
}

Task<Result<BodyToSeal>> EncryptionKeys::make(std::string version, CipherKind cipher, SealedBy by,
                                              TimePoint deadline) {
  BodyToSeal body;
  body.cipher.set_algorithm(static_cast<uint32_t>(cipher));
  CO_TRY(OuterKey outer, co_await sealing(std::move(by), deadline));
  body.cipher.set_key(std::move(outer.id));
  body.key = {cipher, derived(outer.key, version), is_private(body.cipher.key())};
  co_return body;
}

bool EncryptionKeys::is_private(std::string_view id) const {
  const KeyTable::Version* version = table_.version(id);
  return version && version->is_private;
}

Task<Result<BodyKey>> EncryptionKeys::open(rows::CipherMessage cipher, std::string version,
                                           std::string client_key, TimePoint deadline) {
  const bool here = cipher.key().empty() || table_.version(cipher.key());
  if (!here) {
    CO_TRY_STATUS(co_await tables_.confirm(deadline));  // it may have been made elsewhere
  }
  CO_TRY(std::string outer, co_await outer_key(cipher.key(), std::move(client_key), deadline));
  auto kind = cipher_kind(cipher.algorithm());
  if (!kind)
    co_return fail(ErrorCode::kCorrupt, "the object is encrypted with an unknown algorithm");
  BodyKey body{*kind, {}};
  if (cipher.sealed_key().empty()) {
    body.key = derived(outer, version);
    body.is_private = is_private(cipher.key());
    co_return body;
  }
  auto key = open_key(cipher.sealed_key(), outer);
  if (!key) co_return fail(ErrorCode::kCorrupt, "cannot decrypt the object's data key");
  body.key = *key;
  co_return body;
}

Task<Result<rows::CipherMessage>> EncryptionKeys::reseal(rows::CipherMessage cipher,
                                                         std::string version,
                                                         std::string client_key, SealedBy by,
                                                         TimePoint deadline) {
  const KeyTable::Version* known = table_.version(cipher.key());
  if (known && by.client_key.empty() && known->name == by.name && table_.is_newest(cipher.key()))
    co_return cipher;
  CO_TRY(BodyKey body, co_await open(cipher, std::move(version), std::move(client_key), deadline));
  CO_TRY(OuterKey outer, co_await sealing(std::move(by), deadline));
  cipher.set_key(std::move(outer.id));
  cipher.set_sealed_key(seal_key(body, outer.key));
  co_return cipher;
}

std::vector<EncryptionKeys::Shown> EncryptionKeys::list() const {
  std::map<std::string, Shown> all;
  for (const auto& [name, key] : table_.keys())
    all[name] = {name, key.created, key.created, 0, key.disabled, key.service_key};
  for (const auto& [id, version] : table_.versions()) {
    if (version.is_draft()) continue;
    if (!all.contains(version.name) && !is_own_key(version.name))
      continue;  // of a key that is deleted
    Shown& shown = all[version.name];
    if (shown.name.empty()) shown = {version.name, version.created, version.created, 0, false, {}};
    shown.created.ms = std::min(shown.created.ms, version.created.ms);
    shown.rotated.ms = std::max(shown.rotated.ms, version.created.ms);
    ++shown.versions;
  }
  std::vector<Shown> keys;
  for (auto& [name, shown] : all) keys.push_back(std::move(shown));
  return keys;
}

Task<Status> EncryptionKeys::add_random_version(std::string name, std::string service_key,
                                                TimePoint deadline, std::string* drawn) {
  std::string id;
  KeyTable::Version version{std::move(name), {}, {}, service_key};
  if (service_key.empty()) {
    version.key = random_bytes(kClusterKeyBytes);
    id = table_.private_id(version.key);
  } else {
    CO_TRY(version.key, co_await sealed_by_service(std::move(service_key)));
    id = random_bytes(kKeyVersionIdBytes);
  }
  if (drawn) *drawn = id;
  co_return co_await table_.add(std::move(id), std::move(version), deadline);
}

// What a service makes and then does not open would lock away all that is written under it.
Task<Result<std::string>> EncryptionKeys::sealed_by_service(std::string service_key) {
  KeyService* service = opened_.service();
  if (!service) co_return no_key_service();
  CO_TRY(KeyService::NewKey made, co_await service->make(service_key));
  ServiceSealed sealed{std::move(service_key), made.sealed};
  CO_TRY(std::string opened, co_await service->open(std::move(sealed)));
  if (opened != made.key || opened.size() != kClusterKeyBytes)
    co_return fail(
        ErrorCode::kUnavailable,
        "the key management service failed to correctly decrypt a key that it generated");
  co_return std::move(made.sealed);
}

Task<Status> EncryptionKeys::known(std::string name, TimePoint deadline) {
  CO_TRY_STATUS(co_await tables_.confirm(deadline));
  if (!table_.find(name) && !(is_own_key(name) && !table_.newest(name).empty()))
    co_return fail(ErrorCode::kNotFound, "no such encryption key: " + name);
  co_return Status();
}

Task<Status> EncryptionKeys::may_create(std::string name, TimePoint deadline) {
  CO_TRY_STATUS(check_name(name));
  CO_TRY_STATUS(co_await tables_.confirm(deadline));
  if (table_.find(name) || is_own_key(name))
    co_return fail(ErrorCode::kAlreadyExists, "encryption key " + name + " already exists");
  if (table_.keys().size() >= kEncryptionKeysMax)
    co_return fail(
        ErrorCode::kTooLarge,
        "the limit of 10,000 encryption keys has been reached; delete unused keys first");
  co_return Status();
}

Task<Status> EncryptionKeys::create(std::string name, std::string key, TimePoint deadline) {
  if (!key.empty() && key.size() != kClusterKeyBytes)
    co_return fail(ErrorCode::kInvalid, "an encryption key must be 32 bytes long");
  CO_TRY_STATUS(co_await may_create(name, deadline));
  if (key.empty()) {
    CO_TRY_STATUS(co_await add_random_version(name, std::string(), deadline));
  } else {
    KeyTable::Version version{name, std::move(key), {}, {}};
    CO_TRY_STATUS(
        co_await table_.add(random_bytes(kKeyVersionIdBytes), std::move(version), deadline));
  }
  KeyTable::Key made{clock_.wall_now(), false, {}};
  co_return co_await table_.put(std::move(name), std::move(made), deadline);
}

Task<Status> EncryptionKeys::create_external(std::string name, std::string service_key,
                                             TimePoint deadline) {
  CO_TRY_STATUS(co_await may_create(name, deadline));
  CO_TRY_STATUS(co_await add_random_version(name, service_key, deadline));
  KeyTable::Key made{clock_.wall_now(), false, std::move(service_key)};
  co_return co_await table_.put(std::move(name), std::move(made), deadline);
}

Task<Status> EncryptionKeys::rotate(std::string name, TimePoint deadline) {
  CO_TRY_STATUS(co_await known(name, deadline));
  std::string service_key = table_.service_key_of(name);
  co_return co_await add_random_version(std::move(name), std::move(service_key), deadline);
}

Task<Status> EncryptionKeys::disable(std::string name, bool disabled, TimePoint deadline) {
  CO_TRY_STATUS(co_await known(name, deadline));
  const KeyTable::Key* key = table_.find(name);
  if (!key)
    co_return fail(ErrorCode::kDenied,
                   name + " is the cluster's built-in key and cannot be disabled");
  KeyTable::Key changed = *key;
  changed.disabled = disabled;
  co_return co_await table_.put(std::move(name), std::move(changed), deadline);
}

Task<Status> EncryptionKeys::remove(std::string name, TimePoint deadline) {
  if (is_own_key(name))
    co_return fail(ErrorCode::kDenied,
                   name + " is the cluster's built-in key and cannot be deleted");
  CO_TRY_STATUS(co_await known(name, deadline));
  co_return co_await table_.remove(std::move(name), deadline);
}

Task<Status> EncryptionKeys::renew_opened() {
  std::string any;
  for (const auto& [id, version] : table_.versions())
    if (!version.service_key.empty() && table_.usable(version.name)) any = id;
  if (!opened_.in_use() && !any.empty())
    (void)co_await outer_key(std::move(any), std::string(), clock_.after(OpenedKeys::kWaitMax));
  co_return co_await opened_.renew();
}

std::optional<EncryptionKeys::Trouble> EncryptionKeys::trouble() const {
  if (!opened_.service()) {
    for (const auto& [name, key] : table_.keys())
      if (!key.service_key.empty()) return Trouble{name, no_key_service().error(), true};
    return std::nullopt;
  }
  auto trouble = opened_.trouble();
  if (!trouble) return std::nullopt;
  const KeyTable::Version* version = table_.version(trouble->id);
  if (!version) return std::nullopt;
  return Trouble{version->name, std::move(trouble->why), trouble->closed};
}

}  // namespace covey
