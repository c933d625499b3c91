#include "store/objects/users/accounts.h"

#include <algorithm>

#include "proto/protocol.h"

namespace covey {
namespace {

constexpr int kRevocationWritesMax = 4;
constexpr Duration kNextStepTimeout = std::chrono::seconds(4);

}  // namespace

Status Accounts::open(const std::vector<std::string>& secrets) {
  TRY_STATUS(tables_.load());
  users_ = std::make_unique<KeyUsers>(tables_, secrets);
  session_keys_ = std::make_unique<SessionKeys>(tables_, clock_, secrets);
  iam_ = std::make_unique<Iam>(tables_);
  users_->name_others([this](std::string_view id) { return iam_->name_of(id); });
  policies_ = std::make_unique<UserPolicies>(tables_, iam_.get());
  encryption_ = std::make_unique<EncryptionKeys>(tables_, clock_, secrets);
  sso_ = std::make_unique<SsoTable>(tables_, secrets);
  sealed_ = {users_.get(), session_keys_.get(), &encryption_->table(), sso_.get()};
  return {};
}

void Accounts::use_secrets(const std::vector<std::string>& secrets) {
  for (SealedTable* table : sealed_) table->use_secrets(secrets);
}

TimePoint Accounts::extended(TimePoint deadline) const {
  return std::max(deadline, clock_.after(kNextStepTimeout));
}

// The first write needs no other node, so it may be based on outdated rows and a slow clock. It is
// repeated if a comparison with a majority shows that it lost, or that it missed a row.
Task<Status> Accounts::revoke(std::function<std::vector<ControlWrite>()> wanted,
                              TimePoint deadline) {
  for (int written = 0;; ++written) {
    std::vector<ControlWrite> writes = wanted();
    std::erase_if(writes, [&](const ControlWrite& one) {
      // The equal row of another node may never reach a majority.
      const bool is_safe = written > 1 || (written == 1 && !tables_.is_foreign(one.table, one.key));
      return is_safe && tables_.get(one.table, one.key) == one.value;
    });
    if (writes.empty()) co_return Status();
    if (written == kRevocationWritesMax) co_return concurrent_change();
    CO_TRY_STATUS(co_await tables_.write_all(writes, deadline));
    if (!tables_.has_level(kAccountsLevel)) co_await await_old_changes(std::move(writes), deadline);
    deadline = extended(deadline);
    CO_TRY_STATUS(co_await tables_.confirm(deadline));
  }
}

Task<Status> Accounts::revoke_row(ControlWrite write, TimePoint deadline) {
  return revoke([write] { return std::vector{write}; }, deadline);
}

Task<Status> Accounts::grant(ControlWrite write, TimePoint deadline) {
  const std::optional<std::string> stored = tables_.get(write.table, write.key);
  if (!stored) return tables_.put(write.table, write.key, *write.value, deadline);
  // The equal row may not have reached a majority yet.
  if (stored == write.value) return tables_.rewrite(write.table, write.key, *stored, deadline);
  return tables_.replace(write.table, write.key, stored, write.value, deadline);
}

// Below kAccountsLevel, a change that holds the lock of a deleted row can still restore it.
Task<void> Accounts::await_old_changes(std::vector<ControlWrite> writes, TimePoint deadline) {
  for (const ControlWrite& one : writes)
    if (!one.value && one.table != kPolicyTable)
      (void)co_await tables_.replace(one.table, one.key, std::nullopt, std::nullopt, deadline);
}

std::string Accounts::row_key_of(std::string_view id) const {
  if (iam_->find(IamKind::kUser, id)) return iam_key(IamKind::kUser, id);
  for (const IamKind kind : {IamKind::kGroup, IamKind::kRole})
    for (const IamRef& row : iam_->list(kind))
      if (row->id() == id) return iam_key(kind, row->name());
  return {};
}

// A deletion also writes first and then reads a majority, so at least one sees the other.
Task<Status> Accounts::check_parents(std::vector<std::string> parents, ControlWrite written,
                                     TimePoint deadline) {
  std::erase(parents, "");
  if (parents.empty()) co_return Status();
  deadline = extended(deadline);
  CO_TRY_STATUS(co_await tables_.confirm(deadline));
  for (const std::string& parent : parents) {
    if (tables_.get(kIamTable, parent)) continue;
    CO_TRY_STATUS(co_await tables_.remove(written.table, written.key, deadline));
    co_return fail(ErrorCode::kNotFound, parent + " was deleted by a concurrent request");
  }
  co_return Status();
}

Task<Status> Accounts::copy_row(ControlWrite write, std::optional<std::string> expected,
                                TimePoint deadline) {
  if (tables_.get(write.table, write.key) == write.value) co_return Status();
  co_return co_await tables_.replace(write.table, write.key, expected, write.value, deadline);
}

}  // namespace covey
