// KeyTerms: what holds for one access key beside the rights of its user.
#pragma once

#include <memory>
#include <string>

#include "base/async/clock.h"
#include "store/objects/users/user_policies.h"
#include "store/objects/users/users.h"

namespace covey {

struct KeyTerms {
  // The id of the user who was MinIO's root. In that user's buckets MinIO's rules decide for this
  // key (s3gw/access/minio_rules.h), and buckets that the key creates belong to that user. Empty:
  // neither the key nor its user came from MinIO or from `mc admin`.
  std::string minio_root;
  std::string policy;                       // the key may do no more than this; empty: no limit
  std::shared_ptr<const PolicySet> limits;  // `policy`, parsed; null: no limit
  WallTime ends;                            // 0: never
  bool disabled = false;
  std::string label, description;  // for people

  bool empty() const {
    return minio_root.empty() && policy.empty() && ends.ms == 0 && !disabled && label.empty() &&
           description.empty();
  }
  bool has_expired(WallTime now) const { return ends.ms != 0 && ends.ms <= now.ms; }
};
using TermsRef = std::shared_ptr<const KeyTerms>;

inline constexpr size_t kKeyDescriptionBytesMax = 256;

inline bool is_from_minio(const TermsRef& terms) { return terms && !terms->minio_root.empty(); }
// A node below kKeyLimitsLevel would serve such a key without its terms.
inline bool needs_limits_level(const AccessKey& key) {
  return key.terms && key.terms->minio_root.empty();
}
inline KeyTerms terms_of(const AccessKey& key) { return key.terms ? *key.terms : KeyTerms(); }
inline void set_terms(AccessKey& key, KeyTerms terms) {
  key.terms = terms.empty() ? nullptr : std::make_shared<const KeyTerms>(std::move(terms));
}

// `Row`: rows::AccessKeyRow or rows::SyncedAccessKey. Null: the key has no terms.
template <class Row>
TermsRef terms_in(const Row& row) {
  KeyTerms terms{row.minio_root(), row.policy(), nullptr, {row.ends_ms()}};
  terms.label = row.notes().label(), terms.description = row.notes().description();
  terms.disabled = row.notes().has_ends_ms();
  if (terms.disabled) terms.ends = {row.notes().ends_ms()};
  if (terms.empty()) return nullptr;
  if (!terms.policy.empty()) {
    PolicySet limits;
    limits.emplace(kKeyPolicy, Policy::stored(terms.policy));
    terms.limits = std::make_shared<const PolicySet>(std::move(limits));
  }
  return std::make_shared<const KeyTerms>(std::move(terms));
}

template <class Row>
void put_terms(const KeyTerms& terms, Row& row) {
  row.set_minio_root(terms.minio_root);
  row.set_policy(terms.policy);
  row.set_ends_ms(terms.disabled ? 1 : terms.ends.ms);
  if (terms.disabled) row.mutable_notes()->set_ends_ms(terms.ends.ms);
  if (!terms.label.empty()) row.mutable_notes()->set_label(terms.label);
  if (!terms.description.empty()) row.mutable_notes()->set_description(terms.description);
}

}  // namespace covey
