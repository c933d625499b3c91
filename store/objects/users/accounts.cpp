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
  sso_ = std::make_unique<SsoTable>(tables_, secrets);
  sealed_ = {users_.get(), session_keys_.get(), &encryption_->table(), sso_.get()};
  return {};
}

void Accounts::use_secrets(const std::vector<std::string>& secrets) {
  for (SealedTable* table : sealed_) table->use_secrets(secrets);
}

// The row goes last, so that a request that failed halfway can be repeated.
Task<Status> Accounts::erase(IamKind kind, IamRef row, TimePoint deadline) {
  for (const Iam::Link link : {Iam::Link::kPolicy, Iam::Link::kGroup}) {
    for (const std::string& to : iam_->links(link, row->id())) {
      CO_TRY_STATUS(co_await iam_->cut(link, row->id(), to, deadline));
    }
  }
  while (const auto own = policies_->own(row->id())) {
    CO_TRY_STATUS(co_await policies_->remove(row->id(), own->begin()->first, deadline));
  }
  const std::string key = kind == IamKind::kUser ? row->id() : row->name();
  co_return co_await iam_->remove(kind, key, deadline);
}

}  // namespace covey
