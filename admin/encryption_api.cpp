#include "admin/encryption_api.h"

#include "base/core/text.h"
#include "proto/protocol.h"
#include "store/crypt/encryption_keys.h"
#include "store/objects/model/digest.h"

namespace covey {
namespace {

constexpr size_t kKeyBytes = 32;
// One answer of count_encrypted: the command asks again, and shows how far it is.
constexpr Duration kCountWithin = std::chrono::seconds(1);

// It becomes part of a URL.
bool is_service_key(std::string_view name) {
  constexpr size_t kBytesMax = 128;
  return is_word(name, "-_.", kBytesMax) && name.front() != '.';
}

}  // namespace

EncryptionApi::EncryptionApi(AdminRegistry& admin, const AdminCore& core, ObjectStore& objects,
                             Rewrapper& rewrapper)
    : core_(core), objects_(objects), rewrapper_(rewrapper) {
  admin.on(api::kListKmsKeys,
           [this] { return keys_after(core_.accounts.users().confirm(core_.soon()), {}); });
  admin.on(api::kCreateKmsKey, &EncryptionApi::create, this);
  admin.on(api::kRotateKmsKey, &EncryptionApi::rotate, this);
  auto disable = [this](bool disabled, const api::ByName& key) {
    return keys_after(keys_.disable(key.name, disabled, core_.soon()), key.name);
  };
  admin.on(api::kDisableKmsKey, disable, true);
  admin.on(api::kEnableKmsKey, disable, false);
  admin.on(api::kDeleteKmsKey, [this](const api::ByName& key) {
    return keys_after(keys_.remove(key.name, core_.soon()), key.name);
  });
  admin.on(api::kCountEncrypted, &EncryptionApi::count, this);
}

Task<Result<api::Count>> EncryptionApi::count(api::CountRequest asked) {
  const api::CountCursor from = asked.next.value_or(api::CountCursor());
  ListVersionsRequest request;
  request.key_marker = from.key, request.version_marker = from.version;
  api::Count found;
  const TimePoint until = core_.clock.after(kCountWithin);
  CO_TRY(const auto buckets, co_await core_.buckets.all(core_.soon()));
  for (const BucketRef& bucket : buckets) {
    if (bucket->name < from.bucket) continue;
    if (bucket->name != from.bucket) request.key_marker.clear(), request.version_marker.clear();
    request.bucket = OpenBucket(bucket);
    for (bool more = true; more;) {
      if (core_.clock.now() >= until) {
        found.next = {bucket->name, request.key_marker, request.version_marker};
        co_return found;
      }
      ListVersionsRequest sent = request;
      auto page = co_await objects_.list_versions(std::move(sent), core_.soon());
      if (page.is(ErrorCode::kNoSuchBucket)) break;
      if (!page) co_return std::unexpected(page.error());
      for (const ListedVersion& one : page->versions) {
        if (one.object.key_name.empty() || key_name_of(one.object.key_name) != asked.name) continue;
        ++found.objects, found.bytes += one.object.size;
      }
      more = page->truncated;
      request.key_marker = std::move(page->next_key);
      request.version_marker = std::move(page->next_version);
    }
  }
  found.done = true;
  co_return found;
}

Task<Status> EncryptionApi::create_external(std::string name, std::string service_key) {
  if (!is_service_key(service_key))
    co_return fail(ErrorCode::kInvalid, "'" + service_key +
                                            "' is not a valid KMS key name; use --external=NAME "
                                            "with up to 128 letters, digits, '-', '_' and '.'");
  CO_TRY_STATUS(check_level(core_.topology, kExternalKeyLevel, "external keys"));
  co_return co_await keys_.create_external(std::move(name), std::move(service_key), core_.soon());
}

Task<Result<EncryptionApi::Keys>> EncryptionApi::create(api::NewKmsKey request) {
  const std::string& name = request.name;
  if (request.external)
    co_return co_await keys_after(create_external(name, *request.external), name);
  const std::string key = base64_decode(request.secret, kKeyBytes).value_or("");
  if (!request.secret.empty() && key.empty())
    co_return fail(
        ErrorCode::kInvalid,
        "the key must be 32 bytes, base64-encoded; generate one with `openssl rand -base64 32`");
  co_return co_await keys_after(keys_.create(name, key, core_.soon()), name);
}

Task<Result<EncryptionApi::Keys>> EncryptionApi::rotate(api::KmsRotation request) {
  const std::string& name = request.name;
  // First: it may be refused, and looks again once the key has another version.
  if (request.rewrap) {
    CO_TRY_STATUS(co_await rewrapper_.ask(name, core_.soon()));
  }
  co_return co_await keys_after(keys_.rotate(name, core_.soon()), name);
}

Task<Result<EncryptionApi::Keys>> EncryptionApi::keys_after(Task<Status> step,
                                                            std::optional<std::string> only) {
  CO_TRY_STATUS(co_await std::move(step));
  Keys all;
  for (const EncryptionKeys::Shown& key : keys_.list()) {
    if (only && key.name != *only) continue;
    all.push_back({.name = key.name,
                   .created_ms = key.created.ms,
                   .rotated_ms = key.rotated.ms,
                   .versions = key.versions,
                   .disabled = key.disabled,
                   .own = key.name == kServerKey || key.name == kDefaultKmsKey,
                   .external = key.service_key});
    if (const auto now = rewrapper_.progress(key.name))
      all.back().rewrap = {now->running, now->done,     now->left,
                           now->why,     now->ended.ms, now->unused_since};
  }
  co_return all;
}

}  // namespace covey
