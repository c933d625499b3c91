#include "remote/trust.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <system_error>

#include "base/core/check.h"

namespace covey {

bool holds_certificates(std::string_view pem) {
  BIO* bytes = BIO_new_mem_buf(pem.data(), int(pem.size()));
  const auto no_password = [](char*, int, int, void*) { return 0; };
  X509* first = PEM_read_bio_X509(bytes, nullptr, no_password, nullptr);
  const bool found = first != nullptr;
  X509_free(first);
  BIO_free(bytes);
  ERR_clear_error();
  return found;
}

TargetTrust::~TargetTrust() {
  SSL_CTX_free(context_);
  if (file_ >= 0) close(file_);
}

Result<std::string> TargetTrust::file() {
  CHECK(!ca_.empty());
  if (file_ < 0) {
    const int made = memfd_create("covey-ca", MFD_CLOEXEC);
    if (made < 0 || write(made, ca_.data(), ca_.size()) != ssize_t(ca_.size())) {
      const std::string why = std::generic_category().message(errno);
      if (made >= 0) close(made);
      return fail(ErrorCode::kIo,
                  "cannot create an in-memory file for the --ca certificates: " + why);
    }
    file_ = made;
  }
  return fmt::format("/proc/self/fd/{}", file_);
}

Status TargetTrust::apply(SSL_CTX* context, const std::string& host) {
  bool loaded = false;
  if (ca_.empty()) {
    loaded = SSL_CTX_set_default_verify_paths(context) == 1;
  } else {
    TRY(const std::string path, file());
    loaded = SSL_CTX_load_verify_file(context, path.c_str()) == 1;
  }
  X509_VERIFY_PARAM* wanted = SSL_CTX_get0_param(context);
  const bool named = X509_VERIFY_PARAM_set1_ip_asc(wanted, host.c_str()) == 1 ||
                     X509_VERIFY_PARAM_set1_host(wanted, host.c_str(), host.size()) == 1;
  ERR_clear_error();
  if (!loaded || !named)
    return fail(ErrorCode::kInvalid, "cannot read the trusted certificates; check the --ca option");
  SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
  return {};
}

Result<SSL_CTX*> TargetTrust::context(const std::string& host) {
  if (context_) return context_;
  SSL_CTX* made = SSL_CTX_new(TLS_client_method());
  if (!made) return fail(ErrorCode::kIo, "cannot initialize OpenSSL");
  if (Status applied = apply(made, host); !applied) {
    SSL_CTX_free(made);
    return std::unexpected(applied.error());
  }
  SSL_CTX_set_options(made, SSL_OP_IGNORE_UNEXPECTED_EOF);
  return context_ = made;
}

}  // namespace covey
