// Decodes metadata that a client has sent as the encoded words of RFC 2047.
#pragma once

#include <string>
#include <string_view>

namespace covey {

// `value` in UTF-8. Malformed words, and those in a character set other than UTF-8, ISO 8859-1 and
// ASCII, are left as they are.
std::string decoded_words(std::string_view value);

}  // namespace covey
