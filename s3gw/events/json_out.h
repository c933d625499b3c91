// JSON that is written straight into a string, for what runs once per event.
#pragma once

#include <string>
#include <string_view>

namespace covey {

// Appends `text` with its quotes. Each byte that is not part of valid UTF-8 becomes U+FFFD.
void append_json_text(std::string& out, std::string_view text);

}  // namespace covey
