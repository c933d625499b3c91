#include "remote/web_fetch.h"

#include <fmt/format.h>

#include "base/os/saved_text.h"
#include "remote/client_connection.h"
#include "s3gw/http/tls.h"
#include "s3gw/iam/oidc.h"

namespace covey {
namespace {

constexpr size_t kSecretFileBytesMax = 64 << 10;
constexpr size_t kPemBytesMax = 1 << 20;
constexpr Duration kStepWithin = std::chrono::seconds(3);  // connecting, and each wait for more

Result<std::string> first_line(const std::string& path) {
  const std::string text = read_saved_text(path, kSecretFileBytesMax).value_or("");
  const std::string_view rest = trim_blanks(text);
  if (rest.empty()) return fail(ErrorCode::kInvalid, path + " is empty or cannot be read");
  return std::string(trim_blanks(rest.substr(0, rest.find('\n'))));
}

std::string pem_of(const std::string& path) {
  return std::string(trim_blanks(read_saved_text(path, kPemBytesMax).value_or("")));
}

// Certificates are read anew each time: they are renewed.
Result<HttpOptions> options_for(const WebQuestion& question) {
  HttpOptions options{.trust_advice = "check the host name and the trusted CA certificates",
                      .connect_within = kStepWithin,
                      .stall = kStepWithin,
                      .total_within = kFetchWithin};
  if (question.patient)
    options.connect_within = options.stall = options.total_within = kPatientFetchWithin;
  if (!question.url.starts_with("https://")) return options;
  if (!question.ca.empty()) options.ca = pem_of(question.ca);
  if (!question.ca.empty() && options.ca.empty())
    return fail(ErrorCode::kUnavailable, question.ca + " is empty or cannot be read");
  if (question.certificate.empty() || question.key.empty()) return options;
  if (!TlsContext::load(question.certificate, question.key))
    return fail(ErrorCode::kInvalid,
                question.certificate + " and " + question.key + " cannot be read or do not match");
  options.certificate = pem_of(question.certificate);
  options.key = pem_of(question.key);
  return options;
}

Result<WebAnswer> ask_now(const WebQuestion& question) {
  const std::string& url = question.url;
  HttpCall call{.origin = url.substr(0, url.find_first_of("/?", url.find("://") + 3))};
  for (const unsigned char c : url.substr(call.origin.size()))
    call.target += c > ' ' && c <= '~' ? std::string(1, char(c)) : fmt::format("%{:02X}", c);
  if (!call.target.starts_with('/')) call.target = "/" + call.target;
  call.headers = {{"User-Agent", "Covey"}, {"Accept", "*/*"}};
  if (const bool is_form = !question.form.empty(); is_form || !question.json.empty()) {
    call.method = "POST";
    call.body = Blob::copy(is_form ? question.form : question.json);
    call.headers.emplace_back("Content-Type",
                              is_form ? "application/x-www-form-urlencoded" : "application/json");
  }
  if (!question.authorization.empty())
    call.headers.emplace_back("Authorization", question.authorization);
  if (!question.secret_file.empty()) {
    TRY(std::string secret, first_line(question.secret_file));
    call.headers.emplace_back(question.secret_header, std::move(secret));
  }
  TRY(HttpOptions options, options_for(question));
  auto reply = ClientConnection(std::move(options)).fetch(std::move(call), kFetchBytesMax);
  if (!reply) return fail(ErrorCode::kUnavailable, reply.error().message);
  return WebAnswer{reply->status, std::string(reply->header("location")), std::move(reply->body)};
}

}  // namespace

WebFetch::WebFetch(size_t threads) : pool_("web", threads) {}

Task<Result<WebAnswer>> WebFetch::ask(WebQuestion question) {
  return pool_.run([question = std::move(question)] { return ask_now(question); });
}

Task<Result<std::string>> WebFetch::get(std::string url, bool patient) {
  WebQuestion question;
  question.url = url, question.patient = patient;
  auto answer = co_await ask(std::move(question));
  if (!answer) co_return fail(ErrorCode::kUnavailable, url + ": " + answer.error().message);
  if (answer->status != 200)
    co_return fail(ErrorCode::kUnavailable,
                   fmt::format("{}: the server returned status {}", url, answer->status));
  co_return std::move(answer->body);
}

}  // namespace covey
