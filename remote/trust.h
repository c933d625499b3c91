// TargetTrust: whose certificates a target may show, in the forms that the client libraries want.
// Each form is made on first need and kept, since reading the system's certificates is slow.
#pragma once

#include <openssl/types.h>

#include <string>
#include <string_view>

#include "base/core/result.h"

namespace covey {

// Whether `pem` has a certificate that OpenSSL can read.
bool holds_certificates(std::string_view pem);

// One thread at a time.
class TargetTrust {
 public:
  // `ca`: PEM. Empty: the system's authorities.
  explicit TargetTrust(std::string ca) : ca_(std::move(ca)) {}
  TargetTrust(const TargetTrust&) = delete;
  ~TargetTrust();

  // A path with the certificates, valid as long as this object. REQUIRES: there is a `ca`.
  Result<std::string> file();
  // Makes a library's context accept only trusted certificates for `host`, a name or an address.
  Status apply(SSL_CTX* context, const std::string& host);
  // A context of this object, set up by apply(). REQUIRES: `host` is the same in every call.
  Result<SSL_CTX*> context(const std::string& host);

 private:
  std::string ca_;
  int file_ = -1;
  SSL_CTX* context_ = nullptr;
};

}  // namespace covey
