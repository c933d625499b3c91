// What `covey link add` and `covey link set` make of a link and of a bucket's rules. Pure.
// Errors: kInvalid, which names the option to correct.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "proto/admin.api.h"
#include "proto/link.pb.h"

namespace covey {

inline constexpr size_t kLinkBucketsMax = 64;  // of one command
inline constexpr uint32_t kMinutesOfDay = 24 * 60;

// `link` with the options that `request` has, all but its owners. A new link has only its name.
Result<rows::LinkRow> changed_link(rows::LinkRow link, const api::LinkChange& request);
// Likewise for the old store of an import: the way to it, and the pace.
Result<rows::LinkRow> changed_old_store(rows::LinkRow old, const api::RemoteChange& request);
// A row with nothing but the bandwidth and the hours.
Result<rows::LinkRow> import_pace(const api::RemoteChange& request);
api::RemotePace pace_of(const rows::LinkRow& link);

struct NamedBucket {
  std::string here, there;  // empty `there`: not given
};
// Of "photos" and "cameras=site1-cameras".
Result<std::vector<NamedBucket>> bucket_pairs(const std::vector<std::string>& given);

// Each prefix once. `option` is for the error.
Result<std::vector<std::string>> link_prefixes(const std::vector<std::string>& given,
                                               const char* option);

std::vector<rows::LinkRules::Rule> rules_for(const rows::LinkRules& all, std::string_view link);
rows::LinkRules rules_without(rows::LinkRules all, std::string_view link);
// The rules for other links stay. So does a rule that the request would make again, with its id and
// its priority: the same command twice changes nothing.
rows::LinkRules rules_with(const rows::LinkRules& all, const std::string& link,
                           const std::string& there, const api::LinkRuleChange& request);

}  // namespace covey
