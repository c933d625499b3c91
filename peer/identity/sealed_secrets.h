// What secrets.h writes to its file, sealed by the key of its place.
#pragma once

#include <string>
#include <string_view>

#include "base/core/result.h"
#include "peer/identity/secret_place.h"

namespace covey {

bool is_sealed(std::string_view text);
// Where the place has no key `text` is given back. Errors: kDenied (the key is not to be had here:
// says what to do), kInvalid (it is too short).
Result<std::string> seal_secrets(const SecretPlace& place, std::string_view text);
// What was never sealed is given back. Errors: as seal_secrets(); kInvalid (sealed by another key,
// or the place has none).
Result<std::string> open_secrets(const SecretPlace& place, std::string text);

}  // namespace covey
