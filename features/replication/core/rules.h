// The rules of a bucket for its links: which versions go where. Pure.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "proto/link.pb.h"
#include "store/objects/model/bucket_state.h"
#include "store/objects/versions/rule_matches.h"

namespace covey {

inline constexpr size_t kLinkRulesMax = 1000;
inline constexpr size_t kLinkRulesBytesMax = 16 << 10;  // as they are stored

// None if the bucket has none, or if they do not decode.
rows::LinkRules link_rules(const BucketState& bucket);

// The enabled rules of a bucket for one link.
class Destination {
 public:
  Destination(const rows::LinkRules& all, std::string_view link);

  bool empty() const { return rules_.empty(); }
  // On the other side. REQUIRES: !empty().
  const std::string& bucket() const { return rules_.front().bucket(); }
  // The rule under which the version goes over the link; nullptr: it does not. `version` may be a
  // delete marker. Borrowed from this object.
  const rows::LinkRules::Rule* of_version(std::string_view key, const rows::HeadRow& version) const;
  // Likewise for the removal of a version of the key.
  const rows::LinkRules::Rule* of_removal(std::string_view key) const;
  // Whether some rule's prefix matches.
  bool covers(std::string_view key) const;

 private:
  std::vector<rows::LinkRules::Rule> rules_;  // the highest priority first
};

}  // namespace covey
