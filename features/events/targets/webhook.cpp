// Webhooks: one signed POST for each message, on a connection that is kept.
#include <fmt/format.h>

#include <sodium.h>
#include "features/events/targets/kind.h"
#include "remote/client_connection.h"
#include "report/version.h"
#include "s3gw/auth/sigv4.h"
#include "store/objects/model/digest.h"

namespace covey {
namespace {

constexpr uint32_t kWebhookConnections = 4, kRecordsMax = 100;
constexpr size_t kSigningKeyBytes = 32, kSigningKeyBytesMin = 16, kSigningKeyBytesMax = 256;
constexpr size_t kWebhookAnswerBytesMax = 64 << 10;

// What is the same in every request.
HttpCall common_call(const TargetDial& dial) {
  const TargetAddress& to = dial.address;
  HttpCall call{"POST", to.scheme + "://" + to.servers.front().str(), to.path};
  call.headers = {{"Host", to.authority},
                  {"User-Agent", fmt::format("Covey/{}", kCoveyVersion)},
                  {"Content-Type", "application/json"}};
  const std::string &user = dial.target.user(), &password = dial.target.password();
  if (!user.empty())
    call.headers.emplace_back("Authorization", "Basic " + base64_encode(user + ":" + password));
  else if (!password.empty())
    call.headers.emplace_back("Authorization", "Bearer " + password);
  return call;
}

class WebhookConnection final : public TargetConnection {
 public:
  WebhookConnection(const TargetDial& dial, Duration timeout)
      : key_(dial.target.signing_key()),
        common_(common_call(dial)),
        http_({.ca = dial.target.ca(),
               .status_only = true,
               .connect_within = timeout,
               .answer_within = timeout}) {}

  Status send(std::span<TargetMessage> messages, const SendDeadline& deadline) override {
    for (TargetMessage& message : messages) {
      const int64_t now_s = std::chrono::system_clock::to_time_t(std::chrono::system_clock::now());
      HttpCall call = common_;
      call.headers.emplace_back("webhook-id", message.id);
      call.headers.emplace_back("webhook-timestamp", std::to_string(now_s));
      call.headers.emplace_back("webhook-signature",
                                webhook_signature(key_, message.id, now_s, message.body));
      call.body = Blob::copy(message.body);
      const auto reply = http_.fetch(std::move(call), kWebhookAnswerBytesMax);
      // Only the status counts, even if the body is too long or cut off.
      const int status = reply ? reply->status : http_.reply().status;
      // Not kUnavailable: the client has tried a new connection already.
      if (status == 0) return fail(ErrorCode::kIo, reply.error().message);
      // Some servers say this to a connection that was idle, as they close it.
      if (status == 408 && used_)
        return fail(ErrorCode::kUnavailable, "the server returned HTTP 408");
      message.outcome = webhook_outcome(status);
      used_ = true;
    }
    return {};
  }

 private:
  const std::string key_;
  const HttpCall common_;
  ClientConnection http_;
  bool used_ = false;
};

Dialed dial_webhook(const TargetDial& dial, const SendDeadline& deadline) {
  return std::make_unique<WebhookConnection>(dial,
                                             std::chrono::milliseconds(dial.target.timeout_ms()));
}

Status complete_webhook(rows::TargetRow& target) {
  if (target.user().find(':') != std::string::npos)
    return wrong_option("--user: an HTTP user name must not contain ':'");
  if (target.batch() > kRecordsMax)
    return wrong_option(fmt::format("--batch must be between 1 and {}", kRecordsMax));
  if (target.connections() == 0) target.set_connections(kWebhookConnections);
  std::string& key = *target.mutable_signing_key();
  if (key.empty()) {
    key.resize(kSigningKeyBytes);
    randombytes_buf(key.data(), key.size());
  }
  if (key.size() < kSigningKeyBytesMin || key.size() > kSigningKeyBytesMax)
    return wrong_option(
        fmt::format("--signing-key-file: the key must be {} to {} bytes long, not {}",
                    kSigningKeyBytesMin, kSigningKeyBytesMax, key.size()));
  return {};
}

}  // namespace

std::string webhook_signature(std::string_view key, std::string_view id, int64_t time_s,
                              std::string_view body) {
  return "v1," + base64_encode(sigv4::hmac(key, fmt::format("{}.{}.{}", id, time_s, body)));
}

SendOutcome webhook_outcome(int status) {
  using Kind = SendOutcome::Kind;
  if (status / 100 == 2) return {Kind::kTaken, ""};
  const std::string said = fmt::format("the server returned HTTP {}", status);
  if (status / 100 == 3) return {Kind::kAway, said + " (a redirect); specify the final URL"};
  switch (status) {
    case 401:
    case 403: return {Kind::kAway, said + "; check the password or token, and the signing key"};
    case 404:
    case 405: return {Kind::kAway, said + "; check the URL path"};
    case 402:
    case 407:
    case 408:
    case 421:
    case 425:
    case 426:
    case 429:
    case 431: return {Kind::kAway, said};
    case 500: return {Kind::kFault, said};
    default: return {status / 100 == 4 ? Kind::kRefused : Kind::kAway, said};
  }
}

TargetKind webhook_kind() {
  return {.help = "POST events to this http:// or https:// URL",
          .address = {.plain = {"http", 80},
                      .secure = {"https", 443},
                      .example = "https://host/path",
                      .is_url = true},
          .options = {"--signing-key-file", "--batch"},
          .complete = complete_webhook,
          .dial = dial_webhook};
}

}  // namespace covey
