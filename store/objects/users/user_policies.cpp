#include "store/objects/users/user_policies.h"

#include "base/core/log.h"
#include "store/iam/iam.h"

namespace covey {
namespace {

constexpr size_t kNameBytesMax = 128;
constexpr size_t kJoinedMax = 10'000;

}  // namespace

// Names have no slash, ids may.
std::string policy_row(std::string_view id, std::string_view name) {
  return std::string(id) + "/" + std::string(name);
}

Status check_user_document(std::string_view document) {
  TRY(const Policy policy, Policy::read(document));
  return check_user_policy(policy);
}

bool is_revocation_policy(std::string_view name) {
  return name == kRevocationPolicy || std::ranges::count(kDisabledPolicies, name) > 0;
}

// Source: AWS, "IAM and AWS STS quotas: IAM name requirements".
bool is_iam_name(std::string_view name) { return is_word(name, "+=,.@_-", kNameBytesMax); }

bool is_disabled(const PolicySet* policies) {
  auto has = [policies](const char* name) { return policies->contains(name); };
  return policies && std::ranges::any_of(kDisabledPolicies, has);
}

UserPolicies::UserPolicies(ControlTables& tables, Iam* iam) : tables_(tables), iam_(iam) {
  tables_.on_change(kPolicyTable, [this](std::string_view row) { reload(row); });
  if (iam) iam->on_change([this] { joined_.clear(); });
  for (const auto& [row, document] : tables_.list(kPolicyTable)) reload(row);
}

void UserPolicies::reload(std::string_view row) {
  joined_.clear();
  const size_t slash = row.rfind('/');
  if (slash == std::string_view::npos) return;
  const std::string user(row.substr(0, slash)), name(row.substr(slash + 1));
  auto& known = sets_[user];
  auto changed = known ? std::make_shared<PolicySet>(*known) : std::make_shared<PolicySet>();
  changed->erase(name);
  if (auto document = tables_.get(kPolicyTable, row)) {
    Policy policy = Policy::stored(*document);
    if (!policy.readable())
      log_error("cannot read policy {} of user {}; all requests of this user are denied", name,
                user);
    changed->emplace(name, std::move(policy));
  }
  if (changed->empty())
    sets_.erase(user);
  else
    known = std::move(changed);
}

std::shared_ptr<const PolicySet> UserPolicies::own(std::string_view id) const {
  if (sets_.empty()) return nullptr;
  auto it = sets_.find(std::string(id));
  return it == sets_.end() ? nullptr : it->second;
}

void UserPolicies::add_attached(std::string_view id, const std::string& before,
                                PolicySet& all) const {
  for (const std::string& arn : iam_->links(Iam::Link::kPolicy, id))
    all.emplace(before + arn, Policy::stored(iam_->document(arn)));
}

std::shared_ptr<const PolicySet> UserPolicies::of(std::string_view id) const {
  if (!iam_) return own(id);
  if (auto known = joined_.find(std::string(id)); known != joined_.end()) return known->second;
  const auto mine = own(id);
  PolicySet all = mine ? *mine : PolicySet();
  add_attached(id, "", all);
  for (const std::string& name : iam_->links(Iam::Link::kGroup, id)) {
    const IamRef group = iam_->find(IamKind::kGroup, name);
    if (!group) continue;
    const std::string before = "group " + group->name() + ": ";
    add_attached(group->id(), before, all);
    if (const auto theirs = own(group->id()))
      for (const auto& [policy, document] : *theirs) all.emplace(before + policy, document);
  }
  auto joined = all.empty()                          ? nullptr
                : mine && all.size() == mine->size() ? mine
                                                     : std::make_shared<const PolicySet>(all);
  if (joined_.size() >= kJoinedMax) joined_.clear();
  joined_.emplace(id, joined);
  return joined;
}

std::optional<std::string> UserPolicies::document(std::string_view user_id,
                                                  std::string_view name) const {
  return tables_.get(kPolicyTable, policy_row(user_id, name));
}

}  // namespace covey
