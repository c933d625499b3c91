// Seals an answer that holds a secret, for connections without TLS. web/core/crypto.js opens it.
#pragma once

#include <string_view>

#include "node/admin/json.h"
#include "s3gw/auth/auth.h"

namespace covey {

// {"sealed": HEX, "mac": HEX}. "sealed" is a random IV and `plain` under AES-256-CBC; "mac" is the
// HMAC-SHA256 of that hexadecimal text. Both keys derive from the request's signing key and
// signature, so only the signer can open it, and only as the answer to this request.
Json seal_answer(const Authenticated& signer, std::string_view plain);

}  // namespace covey
