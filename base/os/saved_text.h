// Text files as editors and shells save them, also those of Windows.
#pragma once

#include <string>
#include <string_view>

#include "base/core/result.h"

namespace covey {

// Whether `bytes` begin with a byte order mark of UTF-16, or with an ASCII character in UTF-16.
bool is_utf16(std::string_view bytes);
// `bytes` without a byte order mark, and UTF-16 as UTF-8. Anything else stays as it is.
std::string decode_saved_text(std::string_view bytes);
// Without white space at both ends, also the invisible kinds that come with a copy from a web page.
std::string_view trim_blanks(std::string_view text);
// The decoded text of a file. It blocks. Errors: kInvalid (it cannot be read, or is too large).
Result<std::string> read_saved_text(const std::string& path, size_t bytes_max);

}  // namespace covey
