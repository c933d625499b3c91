#include "store/iam/session_keys.h"

#include <sodium.h>

#include <algorithm>

#include "base/core/ids.h"
#include "base/core/log.h"
#include "proto/iam.pb.h"

namespace covey {
namespace {

constexpr char kSessionKeyTable[] = "session-keys";
constexpr std::chrono::hours kSealsFor{30 * 24};
// Too short to seal a session, also for a node whose clock is hours behind.
constexpr std::chrono::hours kDraftLasts = kSessionMax / 2;

WallTime after(WallTime time, std::chrono::hours later) {
  return {time.ms + std::chrono::milliseconds(later).count()};
}

}  // namespace

SessionKeys::SessionKeys(ControlTables& tables, Clock& clock,
                         const std::vector<std::string>& cluster_secrets)
    : tables_(tables), clock_(clock), sealer_("covey session keys 1") {
  use_secrets(cluster_secrets);
  tables_.on_change(kSessionKeyTable, [this](std::string_view row_key) { reload(row_key); });
}

void SessionKeys::use_secrets(const std::vector<std::string>& cluster_secrets) {
  sealer_.use_secrets(cluster_secrets);
  draft_.reset();  // the old secret opens it
  for (const auto& [row_key, row] : tables_.list(kSessionKeyTable)) reload(row_key);
}

void SessionKeys::reload(std::string_view row_key) {
  const std::string name(row_key);
  keys_.erase(name);
  to_reseal_.erase(name);
  const auto kept = tables_.get(kSessionKeyTable, row_key);
  const auto raw_name = hex_decode(row_key);
  rows::SessionKeyRow row;
  if (!kept || !raw_name || raw_name->size() != SessionKey::kNameBytes ||
      !row.ParseFromString(*kept))
    return;
  SessionKey key;
  const auto opened = sealer_.open(row.sealed_key(), row_key);
  if (!opened || opened->plain.size() != key.bytes.size()) {
    log_warn(
        "cannot decrypt session key {} with the cluster secret; its sessions are no longer valid",
        name);
    return;
  }
  std::copy(opened->plain.begin(), opened->plain.end(), key.bytes.begin());
  key.name = *raw_name;
  key.ends = {row.ends_ms()};
  if (opened->under_other) to_reseal_.insert(name);
  keys_.emplace(name, std::move(key));
}

std::string SessionKeys::sealed_row(const SessionKey& key) const {
  const std::string plain(key.bytes.begin(), key.bytes.end());
  rows::SessionKeyRow row;
  row.set_sealed_key(sealer_.seal(plain, hex_encode(key.name)));
  row.set_ends_ms(key.ends.ms);
  return row.SerializeAsString();
}

const SessionKey* SessionKeys::find(std::string_view name) const {
  const auto it = keys_.find(hex_encode(name));
  if (it == keys_.end() || it->second.ends.ms <= clock_.wall_now().ms) return nullptr;
  return &it->second;
}

// The longest session must end before its key does.
const SessionKey* SessionKeys::newest() const {
  const SessionKey* best = nullptr;
  for (const auto& [name, key] : keys_)
    if (!to_reseal_.contains(name) && (!best || key.ends.ms > best->ends.ms)) best = &key;
  const bool long_enough = best && best->ends.ms > after(clock_.wall_now(), kSessionMax).ms;
  return long_enough ? best : nullptr;
}

Task<Result<SessionKey>> SessionKeys::to_seal(TimePoint deadline) {
  if (const SessionKey* known = newest()) co_return *known;
  CO_TRY_STATUS(co_await tables_.confirm(deadline));
  co_await making_.acquire();
  Result<SessionKey> key = co_await make(deadline);
  making_.release();
  co_return key;
}

// A row is in force on a node as soon as it arrives there, even if the write fails. So the key gets
// its whole lifetime only once a majority has it. Else other nodes might never open its sessions.
Task<Result<SessionKey>> SessionKeys::make(TimePoint deadline) {
  if (const SessionKey* known = newest()) co_return *known;
  CO_TRY_STATUS(co_await drop_ended(deadline));
  if (!draft_ || !find(draft_->name)) {
    draft_.emplace().name.resize(SessionKey::kNameBytes);
    randombytes_buf(draft_->name.data(), draft_->name.size());
    randombytes_buf(draft_->bytes.data(), draft_->bytes.size());
  }
  SessionKey made = *draft_;
  const std::string row_key = hex_encode(made.name);
  made.ends = after(clock_.wall_now(), kDraftLasts);
  CO_TRY_STATUS(co_await tables_.put(kSessionKeyTable, row_key, sealed_row(made), deadline));
  draft_.reset();
  made.ends = after(after(clock_.wall_now(), kSealsFor), kSessionMax);
  CO_TRY_STATUS(co_await tables_.put(kSessionKeyTable, row_key, sealed_row(made), deadline));
  co_return made;
}

Task<Status> SessionKeys::drop_all(TimePoint deadline) {
  CO_TRY_STATUS(co_await tables_.confirm(deadline));
  const auto all = tables_.list(kSessionKeyTable);
  for (const auto& [name, row] : all) {
    CO_TRY_STATUS(co_await tables_.remove(kSessionKeyTable, name, deadline));
  }
  co_return Status();
}

Task<Status> SessionKeys::drop_ended(TimePoint deadline) {
  std::vector<std::string> ended;
  for (const auto& [name, key] : keys_)
    if (key.ends.ms <= clock_.wall_now().ms) ended.push_back(name);
  for (const std::string& name : ended) {
    CO_TRY_STATUS(co_await tables_.remove(kSessionKeyTable, name, deadline));
  }
  co_return Status();
}

Task<Status> SessionKeys::reseal(TimePoint deadline) {
  const std::vector<std::string> waiting(to_reseal_.begin(), to_reseal_.end());
  for (const std::string& name : waiting) {
    const auto it = keys_.find(name);
    if (it == keys_.end() || !to_reseal_.contains(name)) continue;
    SessionKey key = it->second;
    key.ends.ms = std::min(key.ends.ms, after(clock_.wall_now(), kSessionMax).ms);
    std::string row = sealed_row(key);
    Status done = co_await tables_.rewrite(kSessionKeyTable, name, std::move(row), deadline);
    if (!done && !done.is(ErrorCode::kNotFound)) co_return done;
  }
  co_return Status();
}

}  // namespace covey
