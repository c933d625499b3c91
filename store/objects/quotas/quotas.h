// Quotas: checks whether a write fits into the quotas of its bucket and of the bucket's owner.
//
// The figures are some seconds old; this node adds the writes that it has admitted since. A write
// that fits by these figures needs no request to other nodes. Before a write is refused, all nodes
// are asked for new figures. So a quota can be exceeded only by the writes that other nodes admit
// within these seconds.
//
// Loop thread only.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "store/objects/model/quota.h"
#include "store/objects/quotas/size_book.h"
#include "store/table/control.h"

namespace covey {

class Quotas;

// The share of the quotas that an admitted write uses. It counts until it is destroyed, and longer
// if the write succeeded.
class QuotaShare {
 public:
  QuotaShare() = default;
  QuotaShare(QuotaShare&& other) noexcept { swap(other); }
  QuotaShare& operator=(QuotaShare&& other) noexcept {
    swap(other);
    return *this;
  }
  ~QuotaShare();
  void written() { written_ = true; }

 private:
  friend class Quotas;
  void swap(QuotaShare& other) noexcept {
    std::swap(quotas_, other.quotas_), std::swap(bucket_, other.bucket_);
    std::swap(added_, other.added_), std::swap(written_, other.written_);
  }
  Quotas* quotas_ = nullptr;
  BucketRef bucket_;
  Usage added_;
  bool written_ = false;
};

class Quotas {
 public:
  // `sizes` and `tables` outlive this object, which outlives every share.
  Quotas(SizeBook& sizes, ControlTables& tables);

  // The quota for all buckets of the user together, which the operator has set.
  Quota of_user(const std::string& user) const;
  // All users who have a quota, by id.
  const std::map<std::string, Quota>& users() const { return users_; }
  // Errors: as ControlTables::put.
  Task<Status> set_user(std::string user, Quota quota, TimePoint deadline);

  // Whether a quota limits the bucket. Usually none does, and then a write needs only this check.
  bool limits(const BucketState& bucket) const {
    return bucket.quota || (!users_.empty() && users_.contains(bucket.owner));
  }
  // Admits a write that fits by the last figures. nullopt: it does not fit.
  std::optional<QuotaShare> admit(const BucketRef& bucket, const Usage& change);
  // The same by new figures, or by the last ones if the nodes do not answer. Errors: kDenied, as
  // QuotaExceeded.
  Task<Result<QuotaShare>> admit_surely(BucketRef bucket, Usage change, TimePoint deadline);

 private:
  friend class QuotaShare;
  // Writes that this node has admitted and that the last figures may lack.
  struct Recent {
    Usage under_way;
    std::map<uint64_t, Usage> written;  // by the number of looks that had begun by then
  };
  void reload(const std::string& user);
  Status judge(const BucketState& bucket, const Usage& change);
  Usage recent(const std::string& whose);
  QuotaShare take(BucketRef bucket, const Usage& change);
  void give_back(const BucketState& bucket, const Usage& added, bool written);

  SizeBook& sizes_;
  ControlTables& tables_;
  std::map<std::string, Quota> users_;    // users with a quota
  std::map<std::string, Recent> recent_;  // by a bucket's id or a user's
  uint64_t pruned_ = 0;                   // when this look was new
};

}  // namespace covey
