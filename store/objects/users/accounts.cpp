#include "store/objects/users/accounts.h"

namespace covey {

Status Accounts::open(const std::vector<std::string>& secrets) {
  TRY_STATUS(tables_.load());
  users_ = std::make_unique<KeyUsers>(tables_, secrets);
  session_keys_ = std::make_unique<SessionKeys>(tables_, clock_, secrets);
  iam_ = std::make_unique<Iam>(tables_);
  users_->name_others([this](std::string_view id) { return iam_->name_of(id); });
  policies_ = std::make_unique<UserPolicies>(tables_, iam_.get());
  encryption_ = std::make_unique<EncryptionKeys>(tables_, clock_, secrets);
  sealed_ = {users_.get(), session_keys_.get(), &encryption_->table()};
  return {};
}

void Accounts::use_secrets(const std::vector<std::string>& secrets) {
  for (SealedTable* table : sealed_) table->use_secrets(secrets);
}

}  // namespace covey
