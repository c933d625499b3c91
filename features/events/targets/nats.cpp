// NATS JetStream, through libnats. A message is published with a subject for the reply, and the
// stream acknowledges it there. The library's own JetStream calls are not used: they take structs
// whose layout differs between its releases.
#include <fmt/format.h>
#include <nats/nats.h>

#include <charconv>
#include <nlohmann/json.hpp>
#include <vector>

#include "features/events/targets/kind.h"
#include "remote/shared_library.h"

namespace covey {
namespace {

constexpr int kNatsMinorMin = 4, kNatsMinorMax = 20;  // each minor release has its own file name
constexpr int kNatsSliceMs = 100;                     // between looks for an error of the server
constexpr size_t kNatsHeaderBytesMax = 128;
constexpr int kNatsAckBytesMax = 4096;
constexpr int kNatsMessageTooLarge = 10054;  // JetStream's err_code

std::vector<std::string> nats_files() {
  std::vector<std::string> files;
  for (int minor = kNatsMinorMin; minor <= kNatsMinorMax; ++minor)
    files.push_back(fmt::format("libnats.so.3.{}", minor));
  return files;
}

struct NatsFunctions {
  static constexpr std::string_view kPackage = "libnats3.4 (or a later libnats3.N)";
  SharedLibrary library{nats_files()};
  COVEY_LOADED(natsOptions_Create);
  COVEY_LOADED(natsOptions_Destroy);
  COVEY_LOADED(natsOptions_SetServers);
  COVEY_LOADED(natsOptions_SetName);
  COVEY_LOADED(natsOptions_SetTimeout);
  COVEY_LOADED(natsOptions_SetWriteDeadline);
  COVEY_LOADED(natsOptions_SetAllowReconnect);
  COVEY_LOADED(natsOptions_SetErrorHandler);
  COVEY_LOADED(natsOptions_SetUserInfo);
  COVEY_LOADED(natsOptions_SetToken);
  COVEY_LOADED(natsOptions_SetSecure);
  COVEY_LOADED(natsOptions_LoadCATrustedCertificates);
  COVEY_LOADED(natsConnection_Connect);
  COVEY_LOADED(natsConnection_Destroy);
  COVEY_LOADED(natsConnection_GetLastError);
  COVEY_LOADED(natsConnection_GetMaxPayload);
  COVEY_LOADED(natsConnection_SubscribeSync);
  COVEY_LOADED(natsConnection_PublishMsg);
  COVEY_LOADED(natsSubscription_NextMsg);
  COVEY_LOADED(natsSubscription_Destroy);
  COVEY_LOADED(natsInbox_Create);
  COVEY_LOADED(natsInbox_Destroy);
  COVEY_LOADED(natsMsg_Create);
  COVEY_LOADED(natsMsg_Destroy);
  COVEY_LOADED(natsMsg_GetSubject);
  COVEY_LOADED(natsMsg_GetData);
  COVEY_LOADED(natsMsg_GetDataLength);
  COVEY_LOADED(natsMsgHeader_Set);
  COVEY_LOADED(natsStatus_GetText);
  COVEY_LOADED(nats_GetLastError);
};

// Source: the NATS documentation, "JetStream wire API".
SendOutcome outcome_of_ack(std::string_view text) {
  const auto ack = nlohmann::json::parse(text, nullptr, false);
  if (const auto error = ack.find("error"); error != ack.end()) {
    const auto code = error->find("err_code"), words = error->find("description");
    const bool too_large = code != error->end() && *code == kNatsMessageTooLarge;
    const bool has_words = words != error->end() && words->is_string();
    return {too_large ? SendOutcome::Kind::kRefused : SendOutcome::Kind::kAway,
            "the stream returned an error: " +
                (has_words ? words->get<std::string>() : "no description")};
  }
  if (ack.contains("stream") && ack.contains("seq")) return {SendOutcome::Kind::kTaken, ""};
  return {SendOutcome::Kind::kAway,
          "the response on this subject did not come from a JetStream stream"};
}

class NatsConnection final : public TargetConnection {
 public:
  NatsConnection(const NatsFunctions& nats, const rows::TargetRow& target)
      : nats_(nats), subject_(target.topic()), target_name_(target.name()) {}

  ~NatsConnection() override {
    nats_.natsSubscription_Destroy(acks_);
    nats_.natsConnection_Destroy(connection_);
    nats_.natsOptions_Destroy(options_);
  }

  Status connect(const TargetDial& dial, const SendDeadline& deadline) {
    TRY_STATUS(set_options(dial, deadline));
    const natsStatus connected = nats_.natsConnection_Connect(&connection_, options_);
    if (connected == NATS_CONNECTION_AUTH_FAILED)
      return fail(ErrorCode::kDenied, "the server rejected the user name, password or token");
    if (connected != NATS_OK) {
      const char* detail = nats_.nats_GetLastError(nullptr);
      std::string why = detail ? detail : nats_.natsStatus_GetText(connected);
      // The library begins with the place in its source: "(conn.c:123): ".
      if (const size_t end = why.find("): "); end != why.npos) why.erase(0, end + 3);
      if (connected == NATS_SSL_ERROR)
        why += "; check the server's certificate, the host name and --ca";
      return fail(ErrorCode::kUnavailable,
                  fmt::format("cannot connect to {}: {}", server_list(dial.address), why));
    }
    natsInbox* inbox = nullptr;
    TRY_STATUS(check(nats_.natsInbox_Create(&inbox)));
    inbox_ = fmt::format("{}.", inbox);
    nats_.natsInbox_Destroy(inbox);
    return check(nats_.natsConnection_SubscribeSync(&acks_, connection_, (inbox_ + "*").c_str()));
  }

  Status send(std::span<TargetMessage> messages, const SendDeadline& deadline) override {
    const uint64_t first = published_;
    const auto bytes_max = size_t(nats_.natsConnection_GetMaxPayload(connection_));
    size_t open = 0;
    for (TargetMessage& message : messages) {
      const uint64_t number = published_++;
      if (bytes_max != 0 && message.body.size() + kNatsHeaderBytesMax > bytes_max) {
        message.outcome = {SendOutcome::Kind::kRefused,
                           "the message exceeds the server's max_payload"};
        continue;
      }
      TRY_STATUS(publish(message, number));
      ++open;
    }
    while (open > 0) {
      TRY(natsMsg * ack, next_ack(deadline));
      const uint64_t index = number_of(ack) - first;
      if (index < messages.size() && !messages[index].outcome) {
        const int size = std::min(nats_.natsMsg_GetDataLength(ack), kNatsAckBytesMax);
        messages[index].outcome = outcome_of_ack({nats_.natsMsg_GetData(ack), size_t(size)});
        --open;
      }
      nats_.natsMsg_Destroy(ack);
    }
    return {};
  }

 private:
  Status set_options(const TargetDial& dial, const SendDeadline& deadline) {
    TRY_STATUS(check(nats_.natsOptions_Create(&options_)));
    std::vector<std::string> urls;
    std::vector<const char*> pointers;
    for (const Address& server : dial.address.servers) urls.push_back("nats://" + server.str());
    for (const std::string& url : urls) pointers.push_back(url.c_str());
    TRY_STATUS(check(nats_.natsOptions_SetServers(options_, pointers.data(), int(urls.size()))));
    nats_.natsOptions_SetName(options_, "covey");
    nats_.natsOptions_SetTimeout(options_, 1 + deadline.left_ms() / int(urls.size()));
    nats_.natsOptions_SetWriteDeadline(options_, dial.target.timeout_ms());
    nats_.natsOptions_SetAllowReconnect(options_, false);
    // The library's own handler prints to stderr.
    const auto quiet = [](natsConnection*, natsSubscription*, natsStatus, void*) {};
    nats_.natsOptions_SetErrorHandler(options_, quiet, nullptr);
    const std::string &user = dial.target.user(), &password = dial.target.password();
    if (!user.empty())
      nats_.natsOptions_SetUserInfo(options_, user.c_str(), password.c_str());
    else if (!password.empty())
      nats_.natsOptions_SetToken(options_, password.c_str());
    if (!dial.address.tls) return {};
    TRY_STATUS(check(nats_.natsOptions_SetSecure(options_, true)));
    if (dial.target.ca().empty()) return {};
    TRY(const std::string file, dial.trust.file());
    return check(nats_.natsOptions_LoadCATrustedCertificates(options_, file.c_str()));
  }

  Status publish(const TargetMessage& message, uint64_t number) {
    natsMsg* made = nullptr;
    const std::string reply = inbox_ + std::to_string(number);
    natsStatus status = nats_.natsMsg_Create(&made, subject_.c_str(), reply.c_str(),
                                             message.body.data(), int(message.body.size()));
    // The stream drops a message whose id it has already, and it may take several targets'
    // subjects.
    const std::string id = message.id + "-" + target_name_;
    if (status == NATS_OK) status = nats_.natsMsgHeader_Set(made, "Nats-Msg-Id", id.c_str());
    if (status == NATS_OK) status = nats_.natsConnection_PublishMsg(connection_, made);
    nats_.natsMsg_Destroy(made);
    return check(status);
  }

  Result<natsMsg*> next_ack(const SendDeadline& deadline) {
    while (const int left = deadline.left_ms()) {
      natsMsg* ack = nullptr;
      const natsStatus status =
          nats_.natsSubscription_NextMsg(&ack, acks_, std::min(left, kNatsSliceMs));
      if (status == NATS_OK) return ack;
      if (status == NATS_NO_RESPONDERS)
        return fail(
            ErrorCode::kNotFound,
            fmt::format("no JetStream stream matches the subject {}; create one", subject_));
      if (status != NATS_TIMEOUT) return std::unexpected(check(status).error());
      const char* text = nullptr;
      if (nats_.natsConnection_GetLastError(connection_, &text) == NATS_NOT_PERMITTED)
        return fail(ErrorCode::kDenied,
                    fmt::format("the user must be allowed to publish to {} and to subscribe to "
                                "_INBOX.>",
                                subject_));
    }
    return deadline.missed("no acknowledgement from a stream");
  }

  uint64_t number_of(natsMsg* ack) const {
    std::string_view subject = nats_.natsMsg_GetSubject(ack);
    subject.remove_prefix(std::min(inbox_.size(), subject.size()));
    uint64_t number = UINT64_MAX;
    std::from_chars(subject.data(), subject.data() + subject.size(), number);
    return number;
  }

  Status check(natsStatus status) const {
    if (status == NATS_OK) return {};
    return fail(ErrorCode::kUnavailable, nats_.natsStatus_GetText(status));
  }

  const NatsFunctions& nats_;
  const std::string subject_, target_name_;
  natsOptions* options_ = nullptr;
  natsConnection* connection_ = nullptr;
  natsSubscription* acks_ = nullptr;
  std::string inbox_;  // the subject of an acknowledgement is this and the message's number
  uint64_t published_ = 0;
};

Dialed dial_nats(const TargetDial& dial, const SendDeadline& deadline) {
  TRY(const NatsFunctions* nats, load_functions<NatsFunctions>());
  auto connection = std::make_unique<NatsConnection>(*nats, dial.target);
  TRY_STATUS(connection->connect(dial, deadline));
  return connection;
}

Status complete_nats(rows::TargetRow& target) {
  TRY_STATUS(require_topic(target, "the subject, which must belong to a JetStream stream"));
  if (target.topic().find_first_of("*> ") != std::string::npos ||
      ("." + target.topic() + ".").find("..") != std::string::npos)
    return wrong_option(
        "--topic: a subject must consist of dot-separated words, without '*' or '>'");
  return {};
}

}  // namespace

TargetKind nats_kind() {
  return {.help = "comma-separated NATS servers: nats:// or tls://",
          .address = {.plain = {"nats", 4222},
                      .secure = {"tls", 4222},
                      .example = "nats://host:4222",
                      .several_servers = true},
          .options = {"--topic"},
          .complete = complete_nats,
          .check_library = check_functions<NatsFunctions>,
          .dial = dial_nats};
}

}  // namespace covey
