#include "store/crypt/key_table.h"

#include <algorithm>

#include "base/core/ids.h"
#include "base/core/log.h"
#include "proto/rows.pb.h"

namespace covey {
namespace {

constexpr char kTable[] = "encryption";
constexpr char kKeyRow = 'k', kVersionRow = 'v';  // and the name, or the id in hex

std::string key_row(std::string_view name) { return kKeyRow + std::string(name); }
std::string version_row(std::string_view id) { return kVersionRow + hex_encode(id); }

std::unexpected<Error> unknown_key(std::string_view name) {
  return fail(ErrorCode::kDenied, "Key '" + std::string(name) + "' does not exist",
              "KMS.NotFoundException");
}

}  // namespace

KeyTable::KeyTable(ControlTables& tables, Clock& clock, OpenedKeys& opened,
                   const std::vector<std::string>& cluster_secrets)
    : tables_(tables), clock_(clock), opened_(opened), sealer_("covey encryption keys 1") {
  use_secrets(cluster_secrets);
  tables_.on_change(kTable, [this](std::string_view key) { reload(key); });
}

void KeyTable::use_secrets(const std::vector<std::string>& cluster_secrets) {
  sealer_.use_secrets(cluster_secrets);
  for (const auto& [key, row] : tables_.list(kTable)) reload(key);
}

void KeyTable::reload(std::string_view row_key) {
  if (row_key.empty()) return;
  std::string name(row_key.substr(1));
  if (row_key[0] == kVersionRow) {
    reload_version(hex_decode(name).value_or(""), row_key);
    return;
  }
  auto row = tables_.get(kTable, row_key);
  rows::EncryptionKeyRow read;
  if (row && read.ParseFromString(*row)) {
    keys_[name] = {{read.created_ms()}, read.disabled(), read.service_key()};
  } else {
    keys_.erase(name);
  }
}

void KeyTable::reload_version(std::string id, std::string_view row_key) {
  auto row = tables_.get(kTable, row_key);
  rows::EncryptionKeyVersionRow read;
  forget_version(id);
  to_reseal_.erase(std::string(row_key));
  if (!row || !read.ParseFromString(*row)) {
    opened_.forget(id);
    return;
  }
  auto opened = sealer_.open(read.sealed(), id + read.name());
  if (!opened || (read.service_key().empty() && opened->plain.size() != kClusterKeyBytes)) {
    log_error("cannot decrypt a version of encryption key {} with the cluster secret", read.name());
    return;
  }
  if (opened->under_other) to_reseal_.emplace(row_key);
  ids_[read.name()].emplace(read.created_ms(), id);
  const bool is_private = id == private_id(opened->plain);
  versions_[id] = {
      read.name(), std::move(opened->plain), {read.created_ms()}, read.service_key(), is_private};
}

std::string KeyTable::private_id(std::string_view key) const {
  return sealer_.fingerprint(key).substr(0, kKeyVersionIdBytes);
}

void KeyTable::forget_version(const std::string& id) {
  auto version = versions_.find(id);
  if (version == versions_.end()) return;
  auto ids = ids_.find(version->second.name);
  ids->second.erase({version->second.created.ms, id});
  if (ids->second.empty()) ids_.erase(ids);
  versions_.erase(version);
}

const KeyTable::Key* KeyTable::find(std::string_view name) const {
  auto key = keys_.find(name);
  return key == keys_.end() ? nullptr : &key->second;
}

const KeyTable::Version* KeyTable::version(std::string_view id) const {
  auto version = versions_.find(id);
  return version == versions_.end() ? nullptr : &version->second;
}

std::string KeyTable::newest(std::string_view name) const {
  auto ids = ids_.find(name);
  if (ids == ids_.end()) return {};
  const auto& [created_ms, id] = *ids->second.rbegin();
  return created_ms == kDraftMs ? std::string() : id;
}

bool KeyTable::is_newest(std::string_view id) const {
  if (id.empty()) return true;
  auto version = versions_.find(id);
  return version != versions_.end() && newest(version->second.name) == id;
}

std::string KeyTable::service_key_of(std::string_view name) const {
  auto key = keys_.find(name);
  return key == keys_.end() ? std::string() : key->second.service_key;
}

Status KeyTable::usable(std::string_view name) const {
  auto key = keys_.find(name);
  if (key == keys_.end() && !is_own_key(name)) return unknown_key(name);
  if (key != keys_.end() && key->second.disabled)
    return fail(ErrorCode::kDenied, "Key '" + std::string(name) + "' is disabled",
                "KMS.DisabledException");
  return {};
}

// The row of a version: its key is sealed for the holders of the cluster secret.
std::string KeyTable::row_of(const std::string& id, const Version& version) const {
  rows::EncryptionKeyVersionRow row;
  row.set_name(version.name);
  row.set_sealed(sealer_.seal(version.key, id + version.name));
  row.set_created_ms(version.created.ms);
  row.set_service_key(version.service_key);
  return row.SerializeAsString();
}

Task<Status> KeyTable::add(std::string id, Version version, TimePoint deadline) {
  // A row is in force on a node as soon as it arrives there, even if the write fails. A body that
  // is sealed by it could then outlive the only copy of its key. So a draft goes first.
  const std::string row_key = version_row(id);
  version.created.ms = kDraftMs;
  std::string draft = row_of(id, version);
  Status stored = co_await tables_.put(kTable, row_key, std::move(draft), deadline);
  if (stored.is(ErrorCode::kUnavailable))
    co_return fail(ErrorCode::kUnavailable,
                   "cannot store a new version of encryption key " + version.name +
                       ": too few nodes responded; try again when more nodes are online");
  CO_TRY_STATUS(std::move(stored));
  // The newest one seals, also where this node's clock is behind that of who made the last.
  version.created = clock_.wall_now();
  if (auto ids = ids_.find(version.name); ids != ids_.end())
    version.created.ms = std::max(version.created.ms, ids->second.rbegin()->first + 1);
  std::string row = row_of(id, version);
  co_return co_await tables_.put(kTable, row_key, std::move(row), deadline);
}

Task<Status> KeyTable::put(std::string name, Key key, TimePoint deadline) {
  rows::EncryptionKeyRow row;
  row.set_created_ms(key.created.ms);
  row.set_disabled(key.disabled);
  row.set_service_key(key.service_key);
  std::string row_key = key_row(name);
  co_return co_await tables_.put(kTable, std::move(row_key), row.SerializeAsString(), deadline);
}

Task<Status> KeyTable::remove(std::string name, TimePoint deadline) {
  auto ids = ids_.find(name);
  std::set<std::pair<int64_t, std::string>> versions;
  if (ids != ids_.end()) versions = ids->second;
  for (const auto& [created, id] : versions) {
    std::string row_key = version_row(id);
    CO_TRY_STATUS(co_await tables_.remove(kTable, std::move(row_key), deadline));
  }
  std::string row_key = key_row(name);
  co_return co_await tables_.remove(kTable, std::move(row_key), deadline);
}

Task<Status> KeyTable::reseal(TimePoint deadline) {
  std::vector<std::string> waiting(to_reseal_.begin(), to_reseal_.end());
  for (const std::string& row_key : waiting) {
    std::string id = hex_decode(row_key.substr(1)).value_or("");
    auto it = versions_.find(id);
    if (it == versions_.end() || !to_reseal_.contains(row_key)) continue;
    std::string row = row_of(id, it->second);
    Status done = co_await tables_.rewrite(kTable, row_key, std::move(row), deadline);
    if (!done && !done.is(ErrorCode::kNotFound)) co_return done;
  }
  co_return Status();
}

}  // namespace covey
