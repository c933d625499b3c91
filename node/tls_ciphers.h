// The order of ciphers in all TLS of the process: between nodes, for S3 and the console, and in the
// libraries of outgoing clients.
#pragma once

namespace covey {

// OpenSSL lists AES-GCM first, and as a server it follows the client's order. That is right for a
// processor with AES instructions. On any other one this puts ChaCha20-Poly1305 first, and makes
// servers follow their own order. So a connection gets ChaCha20 if either end lacks AES. No cipher
// is added or removed. Call it once, before TLS is used.
void prefer_fastest_tls_cipher();

}  // namespace covey
