// Webhooks: one signed POST for each message, on a connection that is kept. llhttp reads the
// answers. cpp-httplib would not do: it limits neither the number of an answer's headers nor the
// time of a whole answer.
#include <fmt/format.h>
#include <llhttp.h>

#include <sodium.h>
#include "features/events/targets/kind.h"
#include "features/events/targets/wire.h"
#include "report/version.h"
#include "s3gw/auth/sigv4.h"
#include "store/objects/model/digest.h"

namespace covey {
namespace {

constexpr uint32_t kWebhookConnections = 4, kRecordsMax = 100;
constexpr size_t kSigningKeyBytes = 32, kSigningKeyBytesMin = 16, kSigningKeyBytesMax = 256;
constexpr size_t kWebhookAnswerBytesMax = 64 << 10;

// What is the same in every request.
std::string request_head(const TargetDial& dial) {
  std::string head = fmt::format(
      "POST {} HTTP/1.1\r\nHost: {}\r\nUser-Agent: Covey/{}\r\nContent-Type: application/json\r\n",
      dial.address.path, dial.address.authority, kCoveyVersion);
  const std::string &user = dial.target.user(), &password = dial.target.password();
  if (!user.empty())
    head += "Authorization: Basic " + base64_encode(user + ":" + password) + "\r\n";
  else if (!password.empty())
    head += "Authorization: Bearer " + password + "\r\n";
  return head;
}

// Of an answer only the status counts. The rest is read so that the connection can be used again.
class WebhookAnswer {
 public:
  WebhookAnswer() {
    llhttp_init(&parser_, HTTP_RESPONSE, &settings());
    parser_.data = this;
  }

  // False: it is not HTTP.
  bool feed(const char* bytes, size_t size) {
    const llhttp_errno error = llhttp_execute(&parser_, bytes, size);
    if (error == HPE_PAUSED && llhttp_get_error_pos(&parser_) != bytes + size) keeps_open_ = false;
    return error == HPE_OK || error == HPE_PAUSED;
  }
  int status() const { return status_; }  // 0: not known yet
  bool wants_more() const { return status_ == 0 || (keeps_open_ && !complete_); }
  bool leaves_connection_clean() const { return complete_ && keeps_open_; }

 private:
  static const llhttp_settings_t& settings() {
    static const llhttp_settings_t made = [] {
      llhttp_settings_t settings;
      llhttp_settings_init(&settings);
      settings.on_headers_complete = [](llhttp_t* parser) {
        auto& answer = *static_cast<WebhookAnswer*>(parser->data);
        if (parser->status_code < 200) return 1;  // it has no body, and the real answer follows
        answer.status_ = parser->status_code;
        answer.keeps_open_ = llhttp_should_keep_alive(parser) != 0;
        return answer.status_ == 204 ? 1 : 0;
      };
      settings.on_message_complete = [](llhttp_t* parser) {
        auto& answer = *static_cast<WebhookAnswer*>(parser->data);
        answer.complete_ = answer.status_ != 0;
        return int(answer.complete_ ? HPE_PAUSED : HPE_OK);
      };
      return settings;
    }();
    return made;
  }

  llhttp_t parser_;
  int status_ = 0;
  bool keeps_open_ = false, complete_ = false;
};

class WebhookConnection final : public TargetConnection {
 public:
  WebhookConnection(const TargetDial& dial, std::unique_ptr<TargetWire> wire)
      : key_(dial.target.signing_key()), head_(request_head(dial)), wire_(std::move(wire)) {}

  Status send(std::span<TargetMessage> messages, const SendDeadline& deadline) override {
    for (TargetMessage& message : messages) {
      const int64_t now_s = std::chrono::system_clock::to_time_t(std::chrono::system_clock::now());
      const std::string request = fmt::format(
          "{}Content-Length: {}\r\nwebhook-id: {}\r\nwebhook-timestamp: {}\r\n"
          "webhook-signature: {}\r\n\r\n{}",
          head_, message.body.size(), message.id, now_s,
          webhook_signature(key_, message.id, now_s, message.body), message.body);
      const Status written = wire_->write(request, deadline);
      // A server may answer and close before it has read a request that it finds too large.
      WebhookAnswer answer;
      const Status read = read_answer(answer, deadline);
      if (answer.status() == 0) return written ? read : written;
      message.outcome = webhook_outcome(answer.status());
      reusable_ = written && read && answer.leaves_connection_clean();
      // Some servers say this to a connection that was idle, as they close it.
      if (answer.status() == 408 && used_) {
        message.outcome.reset();
        return fail(ErrorCode::kUnavailable, "it answers 408");
      }
      used_ = true;
    }
    return {};
  }

  bool reusable() const override { return reusable_; }

 private:
  Status read_answer(WebhookAnswer& answer, const SendDeadline& deadline) {
    char buffer[4096];
    for (size_t total = 0; answer.wants_more();) {
      if (total > kWebhookAnswerBytesMax)
        return fail(ErrorCode::kTooLarge, "the headers of its answer are too long");
      TRY(const size_t got, wire_->read(buffer, deadline));
      if (!answer.feed(buffer, got))
        return fail(ErrorCode::kUnavailable, "its answer is not HTTP: check the scheme and port");
      total += got;
    }
    return {};
  }

  const std::string key_, head_;
  const std::unique_ptr<TargetWire> wire_;
  bool reusable_ = true, used_ = false;
};

Dialed dial_webhook(const TargetDial& dial, const SendDeadline& deadline) {
  TRY(auto wire, TargetWire::open(dial.address.servers.front(),
                                  dial.address.tls ? &dial.trust : nullptr, deadline));
  return std::make_unique<WebhookConnection>(dial, std::move(wire));
}

Status complete_webhook(rows::TargetRow& target) {
  if (target.user().find(':') != std::string::npos)
    return wrong_option("--user: HTTP takes no ':' in the name of a user");
  if (target.batch() > kRecordsMax)
    return wrong_option(fmt::format("--batch is from 1 to {}", kRecordsMax));
  if (target.connections() == 0) target.set_connections(kWebhookConnections);
  std::string& key = *target.mutable_signing_key();
  if (key.empty()) {
    key.resize(kSigningKeyBytes);
    randombytes_buf(key.data(), key.size());
  }
  if (key.size() < kSigningKeyBytesMin || key.size() > kSigningKeyBytesMax)
    return wrong_option(fmt::format("--signing-key-file: a key has {} to {} bytes, not {}",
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
  const std::string said = fmt::format("it answers {}", status);
  if (status / 100 == 3) return {Kind::kAway, said + ", a redirect: give the final URL"};
  switch (status) {
    case 401:
    case 403: return {Kind::kAway, said + ": check the password or token, and the signing key"};
    case 404:
    case 405: return {Kind::kAway, said + ": check the path of the URL"};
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
