// The rules for what users, groups and roles may do.
#include <fmt/chrono.h>

#include <algorithm>

#include "store/objects/users/accounts.h"

namespace covey {
namespace {

constexpr size_t kInlinePoliciesMax = 10;  // as at AWS

constexpr const char* kDenyEverything =
    R"({"Version":"2012-10-17","Statement":[{"Effect":"Deny","Action":"*","Resource":"*"}]})";
// The policy with which AWS's console revokes sessions, up to its date.
constexpr std::string_view kDenyOlderSessions =
    R"({"Version":"2012-10-17","Statement":[{"Effect":"Deny","Action":"*","Resource":"*",)"
    R"("Condition":{"DateLessThan":{"aws:TokenIssueTime":")";

}  // namespace

Task<Status> Accounts::link(Iam::Link link, std::string id, std::string to, TimePoint deadline) {
  std::vector<std::string> parents{row_key_of(id)};
  if (link == Iam::Link::kGroup) parents.push_back(iam_key(IamKind::kGroup, to));
  if (link == Iam::Link::kPolicy && !to.starts_with(kAwsPolicy))
    parents.push_back(iam_key(IamKind::kPolicy, to.substr(to.rfind('/') + 1)));
  CO_TRY_STATUS(co_await tables_.confirm(deadline));
  const ControlWrite write{kIamTable, iam_key(link, id, to), "1"};
  CO_TRY_STATUS(co_await grant(write, extended(deadline)));
  co_return co_await check_parents(parents, write, deadline);
}

Task<Status> Accounts::unlink(Iam::Link link, std::string id, std::string to, TimePoint deadline) {
  return revoke_row({kIamTable, iam_key(link, id, to)}, deadline);
}

Task<Status> Accounts::put_policy(std::string id, std::string name, std::string document,
                                  TimePoint deadline) {
  if (!is_iam_name(name))
    co_return fail(ErrorCode::kInvalid,
                   "a policy name must consist of 1 to 128 letters, digits or +=,.@_-");
  CO_TRY_STATUS(check_user_document(document));
  const std::vector<std::string> parents{row_key_of(id)};
  CO_TRY_STATUS(co_await tables_.confirm(deadline));
  const auto own = policies_->own(id);
  if (own && own->size() >= kInlinePoliciesMax && !own->contains(name))
    co_return fail(ErrorCode::kInvalid, "a user can have at most 10 policies");
  const ControlWrite write{kPolicyTable, policy_row(id, name), std::move(document)};
  CO_TRY_STATUS(co_await grant(write, extended(deadline)));
  co_return co_await check_parents(parents, write, deadline);
}

Task<Status> Accounts::remove_policy(std::string id, std::string name, TimePoint deadline) {
  if (!policies_->document(id, name) || is_revocation_policy(name)) {
    CO_TRY_STATUS(co_await tables_.confirm(deadline));
  }
  const std::optional<std::string> document = policies_->document(id, name);
  if (!document) co_return fail(ErrorCode::kNotFound, "the user has no policy named " + name);
  const ControlWrite write{kPolicyTable, policy_row(id, name)};
  if (is_revocation_policy(name)) co_return co_await copy_row(write, document, deadline);
  co_return co_await revoke_row(write, deadline);
}

// Not through put_policy(): a user who has as many policies as are allowed can be disabled, too.
Task<Status> Accounts::set_disabled(std::string id, bool disabled, TimePoint deadline) {
  if (row_key_of(id).starts_with(iam_key(IamKind::kRole, "")))
    co_return fail(ErrorCode::kInvalid,
                   "a role cannot be disabled; end its sessions with: covey user end-sessions");
  const ControlWrite write{kPolicyTable, policy_row(id, kDisabledPolicies[0]), kDenyEverything,
                           true};
  if (disabled) co_return co_await revoke_row(write, deadline);
  CO_TRY_STATUS(co_await tables_.confirm(deadline));
  for (const char* name : kDisabledPolicies) {
    const ControlWrite removal{kPolicyTable, policy_row(id, name)};
    CO_TRY_STATUS(co_await copy_row(removal, policies_->document(id, name), deadline));
  }
  co_return Status();
}

Task<Status> Accounts::end_sessions(std::string id, TimePoint deadline) {
  const std::string document = fmt::format(R"({}{:%FT%T}.000Z"}}}}}}]}})", kDenyOlderSessions,
                                           fmt::gmtime(clock_.wall_now().ms / 1000 + 1));
  // A clock that is behind must not move an earlier revocation back.
  auto wanted = [this, id, document] {
    const std::string old = policies_->document(id, kRevocationPolicy).value_or("");
    const bool is_later = old.starts_with(kDenyOlderSessions) && old > document;
    return std::vector<ControlWrite>{
        {kPolicyTable, policy_row(id, kRevocationPolicy), is_later ? old : document, true}};
  };
  co_return co_await revoke(wanted, deadline);
}

}  // namespace covey
