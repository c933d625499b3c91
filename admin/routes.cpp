#include "admin/routes.h"

#include "store/policy/names.h"

namespace covey {
namespace {

constexpr int kBodyDepthMax = 4;  // copying and printing JSON recurse

// The segment of `path` that stands for the pattern's field. nullopt: they do not match.
std::optional<std::string_view> match_path(std::string_view pattern, std::string_view path) {
  std::string_view value;
  while (!pattern.empty() || !path.empty()) {
    const std::string_view wanted = next_segment(pattern), given = next_segment(path);
    if (wanted.starts_with('{') && !given.empty())
      value = given;
    else if (wanted != given)
      return std::nullopt;
  }
  return value;
}

// A value of a wrong type counts as set, so that it is refused and does not choose the other call.
bool is_set(const Json& value) { return !value.is_null() && value != false && value != ""; }

}  // namespace

std::string_view next_segment(std::string_view& path) {
  path.remove_prefix(std::min(path.find_first_not_of('/'), path.size()));
  const std::string_view segment = path.substr(0, path.find('/'));
  path.remove_prefix(segment.size());
  return segment;
}

Result<Json> request_fields(std::string_view body) {
  bool deep = false;
  auto shallow = [&deep](int depth, Json::parse_event_t, Json&) {
    deep |= depth > kBodyDepthMax;
    return !deep;
  };
  Json given = body.empty() ? Json() : Json::parse(body, shallow, false);
  if (deep || !(given.is_object() || given.is_null()))
    return fail(ErrorCode::kInvalid, "the request body must be a flat JSON object");
  return given.is_null() ? Json::object() : std::move(given);
}

const api::Route* match_route(std::string_view method, std::string_view target, Json& fields) {
  for (const api::Route& route : api::routes()) {
    const auto value = match_path(route.path, target.substr(0, target.find('?')));
    if (!value || route.method != method) continue;
    if (!route.when.empty() && !is_set(part_of(fields, std::string(route.when).c_str()))) continue;
    if (!value->empty()) fields[path_field(route)] = *value;
    return &route;
  }
  return nullptr;
}

std::string path_field(const api::Route& route) {
  const size_t open = route.path.find('{');
  if (open == std::string_view::npos) return {};
  return std::string(route.path.substr(open + 1, route.path.find('}') - open - 1));
}

std::string path_with(const api::Route& route, std::string_view value) {
  return std::string(route.path).replace(route.path.find('{'), path_field(route).size() + 2, value);
}

}  // namespace covey
