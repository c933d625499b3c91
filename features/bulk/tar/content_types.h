// The content type of a file, guessed from its name. The table is built in, so that every box
// guesses the same.
#pragma once

#include <string_view>

namespace covey {

// Returns `unknown` for an extension that the table lacks.
std::string_view content_type_of(std::string_view name,
                                 std::string_view unknown = "application/octet-stream");

}  // namespace covey
