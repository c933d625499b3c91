#include "admin/audit.h"

#include <algorithm>
#include <array>

#include "s3gw/http/header_text.h"
#include "s3gw/ops/text.h"

namespace covey {
namespace {

// What POST asks without changing anything.
constexpr std::array<std::string_view, 2> kQuestions = {"/v1/layout/plan", "/v1/layout/recovery"};
constexpr std::array<std::string_view, 3> kHidden = {"secret", "token", "password"};
constexpr size_t kTextBytesMax = 1024;

bool is_hidden(const std::string& name) {
  return std::any_of(kHidden.begin(), kHidden.end(), [&name](std::string_view word) {
    return lower(name).find(word) != std::string::npos;
  });
}

// What was said, without secrets and without what was left open.
Json told(const Json& body) {
  Json kept;
  if (!body.is_object()) return kept;
  for (const auto& [name, value] : body.items()) {
    bool open = value.is_null() || (value.is_string() && value.get<std::string>().empty()) ||
                (value.is_structured() && value.empty());
    if (!open && !is_hidden(name) && dump(value).size() <= kTextBytesMax) kept[name] = value;
  }
  return kept;
}

}  // namespace

bool is_act(std::string_view method, std::string_view target) {
  bool asks = std::find(kQuestions.begin(), kQuestions.end(), target) != kQuestions.end();
  return method != "GET" && method != "HEAD" && !asks;
}

std::string audit_line(const HttpRequest& request, std::string_view body,
                       const HttpResponse& response, WallTime now, std::string_view node) {
  Json line;
  line["time"] = iso8601_ms(now);
  line["node"] = node;
  line["remote"] = request.remote;
  if (auto user = request.header(kOperatorHeader)) line["user"] = user->substr(0, kTextBytesMax);
  if (auto key = request.header(kSignerHeader)) line["signed_with"] = key->substr(0, kTextBytesMax);
  std::string target = request.target;
  if (target.starts_with("/v1/")) target.erase(0, 4);
  line["operation"] = request.method + " " + target.substr(0, kTextBytesMax);
  if (Json with = told(parse_json(body)); !with.is_null()) line["with"] = std::move(with);
  line["status"] = response.status;
  const Json answer = parse_json(response.body.view());
  if (response.status >= 400)
    line["reason"] = text_of(answer, "message");
  else if (std::string made = text_of(answer, "access_key"); !made.empty())
    line["access_key"] = made;
  // As lists show it: what was sent may hold a token.
  const bool has_address = target == "targets/add" || target == "links/add" ||
                           target == "links/set" || target == "import/survey" ||
                           target == "import/start" || target == "import/set";
  if (has_address && response.status < 400) line["address"] = text_of(answer, "address");
  return dump(line);
}

}  // namespace covey
