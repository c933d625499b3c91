// From a request's method, path and body to its route, and back. Pure.
#pragma once

#include "proto/admin/call.h"
#include "report/json.h"

namespace covey {

// Takes the first segment off `path`; empty when there is none.
std::string_view next_segment(std::string_view& path);

// Always an object. Errors: kInvalid.
Result<Json> request_fields(std::string_view body);

// Adds what the path says to `fields`. Null: the admin API has no such call.
const api::Route* match_route(std::string_view method, std::string_view target, Json& fields);

// The field whose value stands in the route's path; empty: none.
std::string path_field(const api::Route& route);
// REQUIRES: the route has such a field, and `value` needs no escaping.
std::string path_with(const api::Route& route, std::string_view value);

}  // namespace covey
