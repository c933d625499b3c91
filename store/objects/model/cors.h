// Which web pages of other origins may use a bucket. Kept among the bucket's settings; browsers ask
// before they send anything, and look at the headers of every answer. Source: AWS, "Using
// cross-origin resource sharing (CORS)" and PutBucketCors; the Fetch standard.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace covey {

struct CorsRule {
  std::string id;
  std::vector<std::string> methods, origins, headers, exposed;  // origins, headers: one `*` at most
  std::optional<uint64_t> max_age_seconds;
};
using CorsRules = std::vector<CorsRule>;

// From their text: a line for each member, which begins with a letter for what it is. What cannot
// be read allows nothing.
CorsRules load_cors(std::string_view stored);
// REQUIRES: no member contains a line feed.
std::string save_cors(const CorsRules& rules);

// The first rule that allows this; nullptr: none does. `headers`: those that the page wants to
// send.
const CorsRule* find_cors_rule(const CorsRules& rules, std::string_view origin,
                               std::string_view method, const std::vector<std::string>& headers);
// What Access-Control-Allow-Origin says for an origin that the rule allows: the origin, or `*`.
std::string_view allowed_origin(const CorsRule& rule, std::string_view origin);

}  // namespace covey
