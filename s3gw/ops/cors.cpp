#include "s3gw/ops/cors.h"

#include <algorithm>

#include "s3gw/ops/reply.h"
#include "s3gw/ops/text.h"
#include "s3gw/xml/shape.h"
#include "store/objects/model/cors.h"

namespace covey {
namespace {

constexpr size_t kCorsRulesMax = 100;
constexpr size_t kCorsRuleIdMax = 255;
constexpr std::string_view kMethods[] = {"GET", "PUT", "HEAD", "POST", "DELETE"};
constexpr std::string_view kVary =
    "Origin, Access-Control-Request-Headers, Access-Control-Request-Method";

size_t stars(std::string_view text) {
  return static_cast<size_t>(std::count(text.begin(), text.end(), '*'));
}

Status check_rule(const CorsRule& rule) {
  if (rule.methods.empty() || rule.origins.empty())
    return malformed_xml("Each CORSRule must contain an AllowedMethod and an AllowedOrigin.");
  if (rule.id.size() > kCorsRuleIdMax)
    return malformed_xml("ID must not be longer than 255 bytes.");
  for (const std::string& method : rule.methods)
    if (std::find(std::begin(kMethods), std::end(kMethods), method) == std::end(kMethods))
      return s3_error(
          S3Code::kInvalidRequest,
          "Found unsupported HTTP method in CORS config. Unsupported method is " + method);
  for (const std::string& origin : rule.origins)
    if (stars(origin) > 1)
      return s3_error(S3Code::kInvalidRequest,
                      "AllowedOrigin \"" + origin + "\" can not have more than one wildcard.");
  for (const std::string& header : rule.headers)
    if (stars(header) > 1)
      return s3_error(S3Code::kInvalidRequest,
                      "AllowedHeader \"" + header + "\" can not have more than one wildcard.");
  for (const std::string& header : rule.exposed)
    if (stars(header) > 0)
      return s3_error(S3Code::kInvalidRequest,
                      "ExposeHeader \"" + header +
                          "\" contains wildcard. We currently do not support wildcard for "
                          "ExposeHeader.");
  return {};
}

Result<CorsRule> read_cors_rule(const XmlNode& node) {
  CorsRule rule;
  for (const XmlNode& child : node.children) {
    std::string value(trim_space(child.text));
    if (has_control(value))
      return malformed_xml(child.name + " must not contain control characters.");
    if (child.name == "ID") {
      rule.id = std::move(value);
    } else if (child.name == "AllowedMethod") {
      rule.methods.push_back(std::move(value));
    } else if (child.name == "AllowedOrigin") {
      rule.origins.push_back(std::move(value));
    } else if (child.name == "AllowedHeader") {
      rule.headers.push_back(std::move(value));
    } else if (child.name == "ExposeHeader") {
      rule.exposed.push_back(std::move(value));
    } else if (child.name == "MaxAgeSeconds") {
      rule.max_age_seconds = parse_number(value);
      if (!rule.max_age_seconds) return malformed_xml("MaxAgeSeconds must be a whole number.");
    } else {
      return malformed_xml("Unknown element " + child.name + " in CORSRule.");
    }
  }
  TRY_STATUS(check_rule(rule));
  return rule;
}

std::vector<std::string> listed(std::string_view text) {
  std::vector<std::string> names;
  while (!text.empty()) {
    const std::string_view one = take_item(text, ',');
    if (std::string_view name = trim(one); !name.empty()) names.push_back(lower(name));
  }
  return names;
}

void allow(const CorsRule& rule, std::string_view origin, HttpResponse& reply) {
  const std::string_view shown = allowed_origin(rule, origin);
  reply.set("Access-Control-Allow-Origin", std::string(shown));
  reply.set("Access-Control-Allow-Methods", joined(rule.methods));
  if (!rule.exposed.empty()) reply.set("Access-Control-Expose-Headers", joined(rule.exposed));
  if (shown != "*") reply.set("Access-Control-Allow-Credentials", "true");
  reply.set("Vary", std::string(kVary));
}

// What the setting cors_origins allows this origin where no bucket has rules. The rule names the
// origin itself, because browsers refuse `*` for a request with credentials.
CorsRules default_cors(const Call& call, const std::string& origin) {
  CorsRules rules(1);
  CorsRule& rule = rules.front();
  rule.methods.assign(std::begin(kMethods), std::end(kMethods));
  rule.origins = call.gateway.settings().cors_origins;
  if (!find_cors_rule(rules, origin, "GET", {})) return {};
  rule.origins = {origin}, rule.headers = {"*"};
  return rules;
}

}  // namespace

Result<std::optional<std::string>> parse_cors(SettingPut&, const XmlNode& document) {
  if (document.children.empty() || document.children.size() > kCorsRulesMax)
    return malformed_xml("CORSConfiguration must contain 1 to 100 CORSRule elements.");
  CorsRules rules;
  for (const XmlNode& node : document.children) {
    TRY(CorsRule rule, read_cors_rule(node));
    rules.push_back(std::move(rule));
  }
  return std::optional(save_cors(rules));
}

std::string show_cors(std::string_view kept) {
  XmlWriter xml("CORSConfiguration");
  for (const CorsRule& rule : load_cors(kept)) {
    xml.open("CORSRule");
    if (!rule.id.empty()) xml.element("ID", rule.id);
    for (const std::string& method : rule.methods) xml.element("AllowedMethod", method);
    for (const std::string& origin : rule.origins) xml.element("AllowedOrigin", origin);
    for (const std::string& header : rule.headers) xml.element("AllowedHeader", header);
    for (const std::string& header : rule.exposed) xml.element("ExposeHeader", header);
    if (rule.max_age_seconds) xml.element("MaxAgeSeconds", *rule.max_age_seconds);
    xml.close("CORSRule");
  }
  return xml.take();
}

// What a browser asks before it sends what a page wants.
ReplyTask preflight(Call& call) {
  if (!call.bucket_name.empty()) {
    auto found = co_await find_open_bucket(call, call.bucket_name, Freshness::kNow);
    if (found)
      call.bucket = OpenBucket(std::move(*found));
    else if (!found.is(ErrorCode::kNoSuchBucket) || call.gateway.settings().cors_origins.empty())
      co_return std::unexpected<Error>(std::move(found).error());
  }
  const std::string origin = call.header_or_empty("origin");
  const std::string method = call.header_or_empty("access-control-request-method");
  if (origin.empty())
    co_return s3_error(S3Code::kBadRequest,
                       "Insufficient information. Origin request header needed.");
  if (std::find(std::begin(kMethods), std::end(kMethods), method) == std::end(kMethods))
    co_return s3_error(S3Code::kBadRequest, "Invalid Access-Control-Request-Method: " +
                                                (method.empty() ? "null" : method));
  const CorsRules rules =
      call.bucket && !call.bucket->cors.empty() ? call.bucket->cors : default_cors(call, origin);
  if (rules.empty()) co_return s3_error(S3Code::kAccessForbidden);
  const std::vector<std::string> headers =
      listed(call.header_or_empty("access-control-request-headers"));
  const CorsRule* rule = find_cors_rule(rules, origin, method, headers);
  if (!rule) {
    call.error_elements.emplace_back("Method", method);
    call.error_elements.emplace_back("ResourceType", call.key.empty() ? "BUCKET" : "OBJECT");
    co_return s3_error(
        S3Code::kAccessForbidden,
        "CORSResponse: This CORS request is not allowed. This is usually because the "
        "evalution of Origin, request method / Access-Control-Request-Method or "
        "Access-Control-Request-Headers are not whitelisted by the resource's CORS "
        "spec.");
  }
  HttpResponse reply = empty_reply(200);
  allow(*rule, origin, reply);
  if (!headers.empty()) reply.set("Access-Control-Allow-Headers", joined(headers));
  if (rule->max_age_seconds)
    reply.set("Access-Control-Max-Age", std::to_string(*rule->max_age_seconds));
  co_return reply;
}

Task<void> add_cors_headers(Call& call, HttpResponse& reply) {
  const std::string origin = call.header_or_empty("origin");
  if (origin.empty() || call.http.method == "OPTIONS") co_return;
  BucketRef bucket = call.bucket ? call.bucket.state() : nullptr;
  if (!call.bucket_name.empty()) {
    // As the store knows it by now: the request may have met a newer state than it was opened in.
    auto found = co_await find_bucket(call, call.bucket_name);
    if (found) bucket = std::move(*found);
  }
  if (bucket && !bucket->cors.empty()) {
    const CorsRule* rule = find_cors_rule(bucket->cors, origin, call.http.method, {});
    if (rule) allow(*rule, origin, reply);
    co_return;
  }
  for (CorsRule& rule : default_cors(call, origin)) {
    rule.exposed = {"Date"};
    for (const auto& [name, value] : reply.headers) rule.exposed.emplace_back(name);
    allow(rule, origin, reply);
  }
}

}  // namespace covey
