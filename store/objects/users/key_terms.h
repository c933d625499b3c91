// KeyTerms: what holds for one access key beside the rights of its user. Only keys from MinIO or
// from `mc admin` have terms, and further keys of their users.
#pragma once

#include <memory>
#include <string>

#include "base/async/clock.h"
#include "store/objects/users/user_policies.h"

namespace covey {

struct KeyTerms {
  // The id of the user who was MinIO's root. In that user's buckets MinIO's rules decide for this
  // key (s3gw/access/minio_rules.h), and buckets that the key creates belong to that user.
  std::string minio_root;
  std::string policy;                       // the key may do no more than this; empty: no limit
  std::shared_ptr<const PolicySet> limits;  // `policy`, parsed; null: no limit
  WallTime ends;                            // 0: never
  bool disabled = false;
  std::string label, description;  // for people
};

// `Row`: rows::AccessKeyRow or rows::SyncedAccessKey. Null: the key has no terms.
template <class Row>
std::shared_ptr<const KeyTerms> terms_in(const Row& row) {
  if (row.minio_root().empty()) return nullptr;
  KeyTerms terms{row.minio_root(), row.policy(), nullptr, {row.ends_ms()}};
  terms.label = row.notes().label(), terms.description = row.notes().description();
  terms.disabled = row.notes().has_ends_ms();
  if (terms.disabled) terms.ends = {row.notes().ends_ms()};
  if (!terms.policy.empty()) {
    PolicySet limits;
    limits.emplace("the key's policy", Policy::stored(terms.policy));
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
