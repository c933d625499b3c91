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
  targets_ = std::make_unique<EventTargets>(tables_, secrets);
  links_ = std::make_unique<LinkTable>(tables_, secrets);
  imports_ = std::make_unique<ImportTable>(tables_, secrets);
  return {};
}

void Accounts::use_secrets(const std::vector<std::string>& secrets) {
  users_->use_secrets(secrets);
  session_keys_->use_secrets(secrets);
  encryption_->table().use_secrets(secrets);
  targets_->use_secrets(secrets);
  links_->use_secrets(secrets);
  imports_->use_secrets(secrets);
}

}  // namespace covey
