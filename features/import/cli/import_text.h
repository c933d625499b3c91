// The survey and the state of an import, as operators read them. Pure.
#pragma once

#include <string>

#include "proto/admin.api.h"

namespace covey {

// What no comparison with a MinIO can rule out.
inline constexpr const char* kMinioHidesObjects =
    "MinIO does not list an object a/b while the key a exists, and its object count may also omit "
    "it; see \"Hidden objects\" in docs/guide/migration.md";

// Several lines.
std::string survey_text(const api::ImportSurvey& survey);

// What a check has compared: several lines.
std::string check_extent_text(const api::ImportCheckReport& report);

// All zero if there is no import.
const api::ImportProgress& progress_of(const api::ImportState& state);
bool has_all_bodies(const api::ImportState& state);
// Whether another command has taken the place of this request.
bool is_replaced(const api::ImportAttempt& request, const api::ImportState& state);
// One line: "applications use this cluster; 62 % of the bodies are here, about 3 h left".
std::string import_text(const api::ImportState& state);
// What the operator does next.
std::string import_next(const api::ImportState& state);
// All of `covey import status`.
std::string import_details(const api::ImportState& state);

}  // namespace covey
