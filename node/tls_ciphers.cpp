#include "node/tls_ciphers.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <string>

#include "store/crypt/aes_instructions.h"

namespace covey {
namespace {

// OpenSSL's defaults, in another order.
constexpr const char* kTls13ChaChaFirst =
    "TLS_CHACHA20_POLY1305_SHA256:TLS_AES_256_GCM_SHA384:TLS_AES_128_GCM_SHA256";
constexpr const char* kTls12ChaChaFirst = "ECDHE+CHACHA20:ALL:!COMPLEMENTOFDEFAULT:!eNULL";

// Some systems set a list for TLS 1.2 in openssl.cnf, which takes the place of the order above. A
// server keeps the ciphers of that list, and moves ChaCha20 to its front.
int reorder_for_hello(SSL* connection, int*, void*) {
  std::string first, rest;
  const STACK_OF(SSL_CIPHER)* ciphers = SSL_get_ciphers(connection);
  for (int i = 0; i < sk_SSL_CIPHER_num(ciphers); ++i) {
    const SSL_CIPHER* cipher = sk_SSL_CIPHER_value(ciphers, i);
    const int exchange = SSL_CIPHER_get_kx_nid(cipher);
    if (exchange == NID_kx_any) continue;  // of TLS 1.3
    const bool is_chacha = SSL_CIPHER_get_cipher_nid(cipher) == NID_chacha20_poly1305;
    (is_chacha && exchange == NID_kx_ecdhe ? first : rest).append(SSL_CIPHER_get_name(cipher)) +=
        ':';
  }
  if (!first.empty()) (void)SSL_set_cipher_list(connection, (first + rest).c_str());
  return SSL_CLIENT_HELLO_SUCCESS;
}

// OpenSSL calls this after it has set the defaults, and before it applies the system's openssl.cnf.
// So a policy of the system still holds.
void put_chacha_first(void* made, void*, CRYPTO_EX_DATA*, int, long, void*) {
  auto* context = static_cast<SSL_CTX*>(made);
  if (SSL_CTX_set_ciphersuites(context, kTls13ChaChaFirst) != 1 ||
      SSL_CTX_set_cipher_list(context, kTls12ChaChaFirst) != 1)
    return ERR_clear_error();
  SSL_CTX_set_client_hello_cb(context, reorder_for_hello, nullptr);
  // The second option keeps a client's wish for ChaCha20 where the system sets another order.
  SSL_CTX_set_options(context, SSL_OP_CIPHER_SERVER_PREFERENCE | SSL_OP_PRIORITIZE_CHACHA);
}

}  // namespace

// gRPC has no setting for the ciphers of TLS 1.3, and does not hand out its SSL_CTX. But OpenSSL
// calls the constructor of an index of "ex data" for each new context, whoever makes it.
void prefer_fastest_tls_cipher() {
  if (!has_aes_instructions())
    (void)SSL_CTX_get_ex_new_index(0, nullptr, put_chacha_first, nullptr, nullptr);
}

}  // namespace covey
