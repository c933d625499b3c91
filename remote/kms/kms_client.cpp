#include "remote/kms/kms_client.h"

#include <fmt/format.h>

#include "base/core/human.h"
#include "base/core/private_url.h"
#include "s3gw/http/tls.h"
#include "s3gw/iam/json_text.h"
#include "store/objects/model/digest.h"

namespace covey {
namespace {

using nlohmann::json;
using namespace std::chrono_literals;

constexpr size_t kKeyBytes = 32;
constexpr int kRedirectsMax = 2;
constexpr Duration kCertificateSeen = 10min;  // until it is read again
constexpr std::chrono::milliseconds kRenewWithin = std::chrono::days(14);

size_t path_at(const std::string& url) {
  return std::min(url.find('/', url.find("://") + 3), url.size());
}

// Of a service that could answer at another time, or elsewhere: it says nothing about a key.
bool cannot_answer(int status) {
  return status >= 500 || status == 429 || status == 412 || status / 100 == 3;
}

}  // namespace

Result<std::string> redirected(const std::string& url, const std::string& location) {
  const std::string path = url.substr(path_at(url));
  if (location.substr(path_at(location)) != path || location == url)
    return fail(
        ErrorCode::kUnavailable,
        fmt::format(
            "{} redirected to \"{}\", which is not a valid address for another node of the service",
            url, location));
  if (!is_private_url(location))
    return fail(ErrorCode::kUnavailable,
                fmt::format("{} redirected to {}, where keys would be sent in plain text; "
                            "configure that node with an https:// address (api_addr in Vault)",
                            url, location));
  return location;
}

KmsClient::KmsClient(const Config& config, Clock& clock) : config_(config), clock_(clock) {
  if (is_vault(config.kms_url))
    token_.emplace(clock, config.kms_url, config.kms_token_file,
                   [this](WebQuestion question) { return send(std::move(question)); });
}

// A standby of Vault leads to the node that is active.
Task<Result<WebAnswer>> KmsClient::send(WebQuestion question) {
  question.secret_header = "X-Vault-Token", question.secret_file = config_.kms_token_file;
  question.certificate = config_.kms_certificate, question.key = config_.kms_key;
  question.ca = config_.kms_ca;
  for (int redirects = 0;; ++redirects) {
    WebQuestion asked = question;
    auto answer = co_await web_.ask(std::move(asked));
    if (answer.is(ErrorCode::kInvalid)) co_return answer;
    if (!answer)
      co_return fail(ErrorCode::kUnavailable,
                     fmt::format("the key management service {} is not responding: {}",
                                 redirects > 0 ? question.url.substr(0, path_at(question.url))
                                               : config_.kms_url,
                                 answer.error().message));
    if (!cannot_answer(answer->status)) co_return answer;
    if (answer->location.empty() || redirects == kRedirectsMax) {
      const std::string words = service_words(answer->body);
      co_return fail(
          ErrorCode::kUnavailable,
          fmt::format("the key management service {} returned status {}{}{}", config_.kms_url,
                      answer->status, words.empty() ? "" : ", ", words));
    }
    CO_TRY(question.url, redirected(question.url, answer->location));
  }
}

// `opens`: a key that was made before; another one of the same name would not open it.
Error KmsClient::refusal(const WebAnswer& answer, const std::string& service_key,
                         bool opens) const {
  const bool vault = is_vault(config_.kms_url);
  const std::string words = service_words(answer.body);
  const std::string said =
      fmt::format("the key management service {} returned status {}{}{}", config_.kms_url,
                  answer.status, words.empty() ? "" : ", ", words);
  if (answer.status == 401 || answer.status == 403)
    return {
        ErrorCode::kDenied,
        fmt::format("{}; grant the credentials in {} permission to generate and decrypt data keys "
                    "with {} (see docs/guide/encryption.md)",
                    said, vault ? config_.kms_token_file : config_.kms_certificate, service_key),
        {}};
  // Without words it is nobody who knows of keys.
  if (words.find("no handler for route") != words.npos || words.empty() ||
      (answer.status != 400 && answer.status != 404))
    return {ErrorCode::kDenied,
            fmt::format("{}; check that kms_url is the address of {}", said,
                        vault ? "the transit engine, including its mount path" : "KES"),
            {}};
  const bool missing = answer.status == 404 || words.find("key not found") != words.npos;
  if (missing && !opens) {
    const std::string engine = config_.kms_url.substr(config_.kms_url.find("/v1/") + 4);
    return {
        ErrorCode::kNotFound,
        fmt::format("{}; create the key in the service with `{}{}`", said,
                    vault ? "vault write -f " + engine + "/keys/" : "kes key create ", service_key),
        {}};
  }
  return {ErrorCode::kDenied,
          fmt::format("{}; check whether key {} has been deleted or replaced in the service, and "
                      "if so, restore it from a backup",
                      said, service_key),
          {}};
}

Task<Result<json>> KmsClient::ask(std::string verb, std::string service_key, json body) {
  WebQuestion question;
  question.url = config_.kms_url;
  if (is_vault(question.url))
    question.url += "/" + verb + "/" + service_key;
  else
    question.url += (verb == "decrypt" ? "/v1/key/decrypt/" : "/v1/key/generate/") + service_key;
  question.json = body.dump();
  CO_TRY(WebAnswer answer, co_await send(std::move(question)));
  if (answer.status != 200)
    co_return std::unexpected<Error>(refusal(answer, service_key, verb == "decrypt"));
  json said = json::parse(answer.body, nullptr, false);
  if (said.is_object() && said.contains("data")) said = json(said["data"]);
  co_return said;
}

Task<Result<KeyService::NewKey>> KmsClient::make(std::string service_key) {
  json body = json::object();
  CO_TRY(json said, co_await ask("datakey/plaintext", std::move(service_key), std::move(body)));
  auto key = base64_decode(json_text(said, "plaintext"), kKeyBytes);
  NewKey made{std::move(key).value_or(""), json_text(said, "ciphertext")};
  if (made.key.empty() || made.sealed.empty())
    co_return fail(ErrorCode::kUnavailable,
                   config_.kms_url +
                       " did not return a 32-byte key; check that it is a key management service");
  co_return made;
}

Task<Result<std::string>> KmsClient::open(ServiceSealed key) {
  json body = json::object();
  body["ciphertext"] = key.sealed;
  CO_TRY(json said, co_await ask("decrypt", std::move(key.service_key), std::move(body)));
  auto opened = base64_decode(json_text(said, "plaintext"), kKeyBytes);
  if (!opened)
    co_return fail(ErrorCode::kUnavailable,
                   config_.kms_url +
                       " did not return a 32-byte key; check that it is a key management service");
  co_return std::move(*opened);
}

Task<void> KmsClient::keep_known() {
  const bool unseen = certificate_seen_.ns == 0;
  if (!config_.kms_certificate.empty() &&
      (unseen || clock_.now() - certificate_seen_ >= kCertificateSeen)) {
    certificate_seen_ = clock_.now();
    certificate_ends_.reset();
    if (auto pair = TlsContext::load(config_.kms_certificate, config_.kms_key))
      certificate_ends_ = (*pair)->expires();
  }
  if (token_) co_await token_->renew();
}

std::optional<KmsClient::Doubt> KmsClient::doubt(WallTime now) const {
  if (token_ && token_->trouble()) {
    const VaultToken::Trouble& trouble = *token_->trouble();
    if (trouble.away) return Doubt{trouble.why, "", true};
    return Doubt{fmt::format("the token in {} {}", config_.kms_token_file, trouble.why),
                 fmt::format("replace the token with a renewable one: vault token create "
                             "-period=72h -policy=POLICY")};
  }
  const int64_t left_ms = certificate_ends_ ? certificate_ends_->ms - now.ms : INT64_MAX;
  if (left_ms > kRenewWithin.count()) return std::nullopt;
  return Doubt{
      fmt::format("the client certificate {} for {} {}", config_.kms_certificate, config_.kms_url,
                  left_ms > 0 ? "expires in " + human_span(left_ms)
                              : "expired " + human_span(-left_ms) + " ago"),
      "renew the certificate; the next request will use the new one"};
}

}  // namespace covey
