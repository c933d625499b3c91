// The survey and the state of an import, as operators read them. Pure.
#pragma once

#include <string>

#include "report/json.h"

namespace covey {

// What no comparison with a MinIO can rule out.
inline constexpr const char* kMinioHidesObjects =
    "MinIO does not list a/b while there is a key a, and its count may miss it, too: see "
    "\"Hidden objects\" in docs/guide/migration.md";

// Of POST /v1/import/survey: several lines.
std::string survey_text(const Json& survey);

// What a check has compared: several lines. `sums`: of the answers to GET /v1/import/check.
std::string check_extent_text(const Json& sums);

// All below take the answer to GET /v1/import.

bool has_all_bodies(const Json& import);
// One line: "applications use this cluster; 62 % of the bodies are here, about 3 h left".
std::string import_text(const Json& import);
// What the operator does next.
std::string import_next(const Json& import);
// All of `covey import status`.
std::string import_details(const Json& import);

}  // namespace covey
