// Seals the secrets in answers and requests, for connections without TLS. web/core/crypto.js is the
// other end.
#pragma once

#include <string_view>

#include "report/json.h"
#include "s3gw/auth/auth.h"

namespace covey {

// {"sealed": HEX, "mac": HEX}. "sealed" is a random IV and `plain` under AES-256-CBC; "mac" is the
// HMAC-SHA256 of that hexadecimal text. Both keys derive from the request's signing key and
// signature, so only the signer can open it, and only as the answer to this request.
Json seal_answer(const Authenticated& signer, std::string_view plain);
// Opens the JSON object that a request brings as HEX: a random IV, and the text under AES-256-CBC.
// The key derives from the signing key and the IV. REQUIRES: the request's signature covers
// `sealed`, which therefore needs no MAC. Errors: kInvalid.
Result<Json> open_secrets(const Authenticated& signer, std::string_view sealed);

}  // namespace covey
