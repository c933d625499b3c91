#include "remote/web_fetch.h"

#include <fmt/format.h>
#include <httplib.h>

#include <memory>

#include "base/os/saved_text.h"
#include "s3gw/http/tls.h"
#include "s3gw/iam/oidc.h"

namespace covey {
namespace {

constexpr size_t kThreads = 2;
constexpr size_t kSecretFileBytesMax = 64 << 10;
constexpr time_t kStepWithinS = 3;  // connecting, and each wait for more

std::string_view words_for(httplib::Error error) {
  switch (error) {
    case httplib::Error::Connection: return "no connection";
    case httplib::Error::ConnectionTimeout: return "no connection in time";
    case httplib::Error::Read: return "no answer";
    case httplib::Error::SSLConnection: return "no TLS connection";
    case httplib::Error::SSLLoadingCerts: return "the file of trusted certificates cannot be used";
    case httplib::Error::SSLServerVerification: return "its certificate is not trusted";
    default: return "the connection broke";
  }
}

Result<std::string> first_line(const std::string& path) {
  const std::string text = read_saved_text(path, kSecretFileBytesMax).value_or("");
  const std::string_view rest = trim_blanks(text);
  if (rest.empty()) return fail(ErrorCode::kInvalid, path + " cannot be read, or is empty");
  return std::string(trim_blanks(rest.substr(0, rest.find('\n'))));
}

bool use_certificate(SSL_CTX* context, const WebQuestion& question) {
  const auto pair = TlsContext::load(question.certificate, question.key);
  if (!pair) return false;
  SSL_CTX* loaded = (*pair)->get();
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(loaded, &chain);
  return SSL_CTX_use_cert_and_key(context, SSL_CTX_get0_certificate(loaded),
                                  SSL_CTX_get0_privatekey(loaded), chain, 1) == 1;
}

// What there is to connect with. Certificates are read anew each time: they are renewed.
Result<std::shared_ptr<httplib::Client>> client_for(const WebQuestion& question, size_t path_at) {
  auto client = std::make_shared<httplib::Client>(question.url.substr(0, path_at));
  SSL_CTX* tls = client->is_valid() ? client->ssl_context() : nullptr;
  const bool identifies = tls && !question.certificate.empty() && !question.key.empty();
  if (!client->is_valid() || (identifies && !use_certificate(tls, question)))
    return fail(ErrorCode::kInvalid,
                question.certificate + " and " + question.key + " cannot be read, or do not match");
  client->set_connection_timeout(kStepWithinS);
  client->set_read_timeout(kStepWithinS);
  client->set_write_timeout(kStepWithinS);
  if (!question.ca.empty()) client->set_ca_cert_path(question.ca);
  return client;
}

Result<WebAnswer> ask_now(httplib::Client& client, const WebQuestion& question, std::string path) {
  WebAnswer answer;
  httplib::Request request;
  request.method = question.json.empty() ? "GET" : "POST";
  request.path = std::move(path);
  if (!question.json.empty()) {
    request.body = question.json;
    request.headers.emplace("Content-Type", "application/json");
  }
  if (!question.secret_file.empty()) {
    TRY(std::string secret, first_line(question.secret_file));
    request.headers.emplace(question.secret_header, std::move(secret));
  }
  request.content_receiver = [&answer](const char* data, size_t size, uint64_t, uint64_t) {
    if (answer.body.size() + size > kFetchBytesMax) return false;
    answer.body.append(data, size);
    return true;
  };
  const auto got = client.send(request);
  if (!got) return fail(ErrorCode::kUnavailable, std::string(words_for(got.error())));
  answer.status = got->status, answer.location = got->get_header_value("Location");
  return answer;
}

}  // namespace

WebFetch::WebFetch(Clock& clock) : clock_(clock), pool_("web", kThreads) {}

Task<Result<WebAnswer>> WebFetch::ask(WebQuestion question) {
  const size_t host = question.url.find("://") + 3;
  const size_t slash = std::min(question.url.find('/', host), question.url.size());
  const std::string path = slash < question.url.size() ? question.url.substr(slash) : "/";
  auto make = [question, slash] { return client_for(question, slash); };
  CO_TRY(std::shared_ptr<httplib::Client> client, co_await pool_.run(std::move(make)));
  // Who sends a byte now and then would keep it for ever.
  const TimerId end = clock_.schedule(clock_.after(kFetchWithin), [client] { client->stop(); });
  auto work = [client, question, path] { return ask_now(*client, question, path); };
  auto answer = co_await pool_.run(std::move(work));
  clock_.cancel(end);
  co_return answer;
}

Task<Result<std::string>> WebFetch::get(std::string url) {
  WebQuestion question;
  question.url = url;
  auto answer = co_await ask(std::move(question));
  if (!answer) co_return fail(ErrorCode::kUnavailable, url + ": " + answer.error().message);
  if (answer->status != 200)
    co_return fail(ErrorCode::kUnavailable, fmt::format("{}: it answers {}", url, answer->status));
  co_return std::move(answer->body);
}

}  // namespace covey
