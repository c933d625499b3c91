#include "admin/audit.h"

#include "admin/routes.h"
#include "s3gw/ops/text.h"

namespace covey {
namespace {

constexpr size_t kTextBytesMax = 1024;

// What was said, without secrets and without what was left open.
Json told(const api::Route& route, const Json& body) {
  Json kept;
  for (const auto& [name, value] : body.items()) {
    bool open = value.is_null() || (value.is_string() && value.get<std::string>().empty()) ||
                (value.is_structured() && value.empty());
    if (!open && has_word(route.audited_request, name) && dump(value).size() <= kTextBytesMax)
      kept[name] = value;
  }
  return kept;
}

}  // namespace

bool is_act(std::string_view method, std::string_view target) {
  if (method == "GET" || method == "HEAD") return false;
  Json fields;
  const api::Route* route = match_route(method, target, fields);
  return !route || route->changes;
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
  const Json sent = request_fields(body).value_or(Json::object());
  Json fields = sent;
  const api::Route* route = match_route(request.method, request.target, fields);
  if (Json with = route ? told(*route, sent) : Json(); !with.is_null())
    line["with"] = std::move(with);
  line["status"] = response.status;
  const Json answer = parse_json(response.body.view());
  if (response.status >= 400) line["reason"] = text_of(answer, "message");
  for (const auto& [name, value] : answer.items())
    if (route && has_word(route->audited_answer, name) && value != "") line[name] = value;
  return dump(line);
}

}  // namespace covey
