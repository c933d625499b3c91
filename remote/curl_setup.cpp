#include "remote/curl_setup.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include "base/os/address.h"
#include "s3gw/http/header_text.h"

namespace covey {
namespace {

constexpr long kReceiveBufferBytes = 64 << 10;
constexpr long kSendBufferBytes = 65 << 10;  // a signed chunk with its frame

bool names_loopback(const Address& server) {
  const auto numeric = to_sockaddr(server);
  if (!numeric) return ("." + lower(server.host)).ends_with(".localhost");
  const std::string host = from_sockaddr(reinterpret_cast<const sockaddr*>(&*numeric)).host;
  return host.starts_with("127.") || host == "::1" || host == "0.0.0.0" || host == "::";
}

// libcurl reports OpenSSL's first error, which for a wrong signature does not name the certificate.
CURLcode report_verdict(CURL*, void* context, void*) {
  SSL_CTX_set_verify(static_cast<SSL_CTX*>(context), SSL_VERIFY_PEER, [](int ok, X509_STORE_CTX*) {
    if (ok == 0) ERR_clear_error();
    return ok;
  });
  return CURLE_OK;
}

// libcurl would parse the system's certificates for each connection, and ignore SSL_CERT_FILE.
CURLcode trust_the_system(CURL*, void* context, void*) {
  static X509_STORE* const store = [] {
    X509_STORE* made = X509_STORE_new();
    if (made) X509_STORE_set_default_paths(made);
    return made;
  }();
  SSL_CTX_set1_verify_cert_store(static_cast<SSL_CTX*>(context), store);
  return report_verdict(nullptr, context, nullptr);
}

}  // namespace

const char* proxy_variable(const HttpOptions& options, const S3Address& to) {
  if (options.direct || !options.unix_socket.empty() || names_loopback(to.server)) return nullptr;
  for (const char* name :
       {to.tls ? "https_proxy" : "http_proxy", to.tls ? "HTTPS_PROXY" : "HTTP_PROXY"})
    if (const char* value = std::getenv(name); value && *value) return name;
  return nullptr;
}

void set_connection_options(const Curl& curl, CURL* easy, const HttpOptions& options) {
  const auto set = [&](CURLoption name, auto value) { curl.curl_easy_setopt(easy, name, value); };
  const auto set_pem = [&](CURLoption name, std::string pem) {
    curl_blob blob{pem.data(), pem.size(), CURL_BLOB_COPY};
    if (!pem.empty()) set(name, &blob);
  };
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_QUICK_EXIT, 1L);  // else giving up waits for a name lookup that hangs
  set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
  set(CURLOPT_BUFFERSIZE, kReceiveBufferBytes);
  set(CURLOPT_UPLOAD_BUFFERSIZE, kSendBufferBytes);
  set(CURLOPT_DNS_CACHE_TIMEOUT, 0L);  // a server that has closed its connection may have moved
  set(CURLOPT_CONNECTTIMEOUT_MS, long{ms_of(options.connect_within)});
  set(CURLOPT_TIMEOUT_MS, long{ms_of(options.total_within)});
  if (!options.unix_socket.empty()) set(CURLOPT_UNIX_SOCKET_PATH, options.unix_socket.c_str());
  // Also for http://: a proxy's own 404 or 500 must never pass for the server's answer.
  set(CURLOPT_HTTPPROXYTUNNEL, 1L);
  set(CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);

  using enum HttpOptions::Verify;
  set(CURLOPT_SSLVERSION, long{CURL_SSLVERSION_TLSv1_2});
  set(CURLOPT_CAINFO, nullptr);
  set(CURLOPT_CAPATH, nullptr);
  set_pem(CURLOPT_CAINFO_BLOB, options.ca);
  set_pem(CURLOPT_SSLCERT_BLOB, options.certificate);
  set_pem(CURLOPT_SSLKEY_BLOB, options.key);
  set(CURLOPT_SSL_VERIFYPEER, options.verify == kNothing ? 0L : 1L);
  set(CURLOPT_SSL_VERIFYHOST, options.verify == kHost ? 2L : 0L);
  if (options.verify != kHost) return;
  set(CURLOPT_SSL_OPTIONS, long{CURLSSLOPT_NO_PARTIALCHAIN});
  set(CURLOPT_SSL_CTX_FUNCTION, options.ca.empty() ? trust_the_system : report_verdict);
}

Status set_call_options(const Curl& curl, CURL* easy, const HttpCall& call, curl_slist*& headers) {
  const auto set = [&](CURLoption name, auto value) { curl.curl_easy_setopt(easy, name, value); };
  if (std::ranges::any_of(call.target, [](unsigned char c) { return c <= ' '; }))
    return fail(ErrorCode::kInvalid, "the path contains a space or a control character");
  for (const auto& [name, value] : call.headers) {
    if (!is_header_name(name) || std::ranges::any_of(value, is_control))
      return fail(ErrorCode::kInvalid, "a header contains a character that is not allowed in HTTP");
    // To libcurl "name;" is an empty header, and "name:" takes its own one away.
    const bool blank = value.find_first_not_of(" \t") == std::string::npos;
    headers = curl.curl_slist_append(headers, (name + (blank ? ";" : ": " + value)).c_str());
  }
  for (const char* own : {"Accept:", "Content-Type:", "Expect:"})
    headers = curl.curl_slist_append(headers, own);
  set(CURLOPT_HTTPHEADER, headers);
  set(CURLOPT_URL, call.origin.c_str());
  set(CURLOPT_REQUEST_TARGET, call.target.c_str());
  set(CURLOPT_CUSTOMREQUEST, call.method.c_str());
  set(CURLOPT_POSTFIELDS, nullptr);  // these two undo the previous call
  set(CURLOPT_HTTPGET, 1L);
  if (call.method == "HEAD") {
    set(CURLOPT_NOBODY, 1L);
  } else if (call.stream_bytes > 0) {
    set(CURLOPT_UPLOAD, 1L);
    set(CURLOPT_INFILESIZE_LARGE, static_cast<curl_off_t>(call.stream_bytes));
  } else if (!call.body.empty() || call.method == "PUT" || call.method == "POST") {
    set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(call.body.size()));
    set(CURLOPT_POSTFIELDS, call.body.empty() ? "" : call.body.view().data());
  }
  return {};
}

}  // namespace covey
