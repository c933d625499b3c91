#include "store/objects/quotas/quotas.h"

#include <algorithm>

#include "store/objects/users/users.h"

namespace covey {
namespace {

std::string usage_name(const BucketId& bucket) { return std::string(bucket.view()); }

}  // namespace

QuotaShare::~QuotaShare() {
  if (quotas_) quotas_->give_back(*bucket_, added_, written_);
}

Quotas::Quotas(SizeBook& sizes, ControlTables& tables) : sizes_(sizes), tables_(tables) {
  for (const auto& [user, text] : tables_.list(kQuotaTable)) reload(user);
  tables_.on_change(kQuotaTable, [this](std::string_view user) { reload(std::string(user)); });
}

void Quotas::reload(const std::string& user) {
  const Quota quota = parse_quota(tables_.get(kQuotaTable, user).value_or(""));
  if (quota)
    users_[user] = quota;
  else
    users_.erase(user);
}

Quota Quotas::of_user(const std::string& user) const {
  auto one = users_.find(user);
  return one == users_.end() ? Quota() : one->second;
}

Task<Status> Quotas::set_user(std::string user, Quota quota, TimePoint deadline) {
  if (!quota && !users_.contains(user)) co_return Status();
  if (!quota) co_return co_await tables_.remove(kQuotaTable, std::move(user), deadline);
  co_return co_await tables_.replace(kQuotaTable, user, tables_.get(kQuotaTable, user),
                                     to_string(quota), deadline);
}

// ---- letting writes in

std::optional<QuotaShare> Quotas::admit(const BucketRef& bucket, const Usage& change) {
  sizes_.need();
  if (sizes_.outdated() || !judge(*bucket, change)) return std::nullopt;
  return take(bucket, change);
}

Task<Result<QuotaShare>> Quotas::admit_surely(BucketRef bucket, Usage change, TimePoint deadline) {
  auto asked = co_await sizes_.fresh(deadline);
  (void)asked;  // the last figures decide
  CO_TRY_STATUS(judge(*bucket, change));
  co_return take(std::move(bucket), change);
}

Status Quotas::judge(const BucketState& bucket, const Usage& change) {
  const SizesRef& known = sizes_.latest();
  if (bucket.quota) {
    Usage held = recent(usage_name(bucket.id));
    if (known) held += known->of(bucket.id);
    TRY_STATUS(check_quota(bucket.quota, held, change, "bucket " + bucket.name));
  }
  const Quota owner = of_user(bucket.owner);
  if (!owner) return {};
  Usage held = recent(bucket.owner);
  if (known) held += known->of_user(bucket.owner);
  return check_quota(owner, held, change, "the bucket owner");
}

Usage Quotas::recent(const std::string& whose) {
  const uint64_t known = sizes_.latest() ? sizes_.latest()->look : 0;
  if (pruned_ != known) {
    for (auto& [name, one] : recent_)
      one.written.erase(one.written.begin(), one.written.lower_bound(known));
    std::erase_if(recent_, [](const auto& one) {
      return one.second.written.empty() && one.second.under_way == Usage();
    });
    pruned_ = known;
  }
  auto one = recent_.find(whose);
  if (one == recent_.end()) return {};
  Usage sum = one->second.under_way;
  for (const auto& [look, usage] : one->second.written) sum += usage;
  return sum;
}

QuotaShare Quotas::take(BucketRef bucket, const Usage& change) {
  QuotaShare share;
  // What is freed counts when it is.
  share.added_.objects = std::max<int64_t>(0, change.objects);
  share.added_.bytes = std::max<int64_t>(0, change.bytes);
  for (const std::string& whose : {usage_name(bucket->id), bucket->owner})
    recent_[whose].under_way += share.added_;
  share.quotas_ = this, share.bucket_ = std::move(bucket);
  return share;
}

void Quotas::give_back(const BucketState& bucket, const Usage& added, bool written) {
  for (const std::string& whose : {usage_name(bucket.id), bucket.owner}) {
    Recent& recent = recent_[whose];
    recent.under_way -= added;
    if (written) recent.written[sizes_.begun()] += added;
  }
}

}  // namespace covey
