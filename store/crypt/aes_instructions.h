// Whether this processor does AES-GCM in hardware. A Raspberry Pi 4 does not, and is several times
// faster with ChaCha20-Poly1305.
#pragma once

#include <string_view>

namespace covey {

// False, too, if OPENSSL_ia32cap or OPENSSL_armcap hides the instructions: OpenSSL then does AES in
// software. Any thread.
bool has_aes_instructions();

// `settings`: as `openssl info -cpusettings` prints them. False if they are of an unknown form.
bool openssl_lacks_aes(std::string_view settings);

}  // namespace covey
