// Kafka, through librdkafka: an idempotent producer that waits for all replicas in sync.
#include <fmt/format.h>
#include <librdkafka/rdkafka.h>

#include <algorithm>
#include <vector>

#include "features/events/targets/kind.h"
#include "remote/shared_library.h"

namespace covey {
namespace {

constexpr uint32_t kKafkaTimeoutMsMin = 1000;  // a new producer waits half of that for its id
// Older releases repeat a nonce in SCRAM, which Kafka 4 takes for a wrong password.
constexpr int kRightScramSince = 0x02060100;

struct KafkaFunctions {
  static constexpr std::string_view kPackage = "librdkafka1";
  SharedLibrary library{{"librdkafka.so.1"}};
  COVEY_LOADED(rd_kafka_conf_new);
  COVEY_LOADED(rd_kafka_conf_destroy);
  COVEY_LOADED(rd_kafka_conf_set);
  COVEY_LOADED(rd_kafka_conf_set_opaque);
  COVEY_LOADED(rd_kafka_conf_set_log_cb);
  COVEY_LOADED(rd_kafka_conf_set_error_cb);
  COVEY_LOADED(rd_kafka_conf_set_dr_msg_cb);
  COVEY_LOADED(rd_kafka_new);
  COVEY_LOADED(rd_kafka_destroy);
  COVEY_LOADED(rd_kafka_producev);
  COVEY_LOADED(rd_kafka_poll);
  COVEY_LOADED(rd_kafka_purge);
  COVEY_LOADED(rd_kafka_err2str);
  COVEY_LOADED(rd_kafka_version);
};

using KafkaSettings = std::vector<std::pair<const char*, std::string>>;

Result<KafkaSettings> kafka_settings(const TargetDial& dial) {
  const rows::TargetRow& target = dial.target;
  const bool tls = dial.address.tls, sasl = !target.user().empty();
  KafkaSettings settings{
      {"bootstrap.servers", server_list(dial.address)},
      {"client.id", "covey"},
      {"acks", "all"},
      {"enable.idempotence", "true"},
      {"partitioner", "murmur2_random"},  // as Java's client has it
      {"linger.ms", "1"},
      {"batch.size", "65536"},  // a topic refuses a whole batch that is above its limit
      {"socket.nagle.disable", "true"},
      {"message.timeout.ms", std::to_string(target.timeout_ms())},
      // A missing topic is to be named as such before its messages time out.
      {"topic.metadata.propagation.max.ms", std::to_string(target.timeout_ms() / 2)},
      {"reconnect.backoff.max.ms", "1000"},
      {"log_level", "0"},
      {"security.protocol", fmt::format("{}{}", sasl ? "sasl_" : "", tls ? "ssl" : "plaintext")},
  };
  if (tls) settings.emplace_back("ssl.endpoint.identification.algorithm", "https");
  if (!target.ca().empty()) {
    TRY(std::string file, dial.trust.file());
    settings.emplace_back("ssl.ca.location", std::move(file));
  }
  if (sasl) {
    std::string mechanism = target.sasl();
    for (char& c : mechanism) c = char(std::toupper(c));
    settings.emplace_back("sasl.mechanisms", mechanism);
    settings.emplace_back("sasl.username", target.user());
    settings.emplace_back("sasl.password", target.password());
  }
  return settings;
}

// The library connects and reconnects in its own threads. It calls back only inside rd_kafka_poll.
class KafkaConnection final : public TargetConnection {
 public:
  KafkaConnection(const KafkaFunctions& kafka, std::string topic)
      : kafka_(kafka), topic_(std::move(topic)) {}

  ~KafkaConnection() override {
    if (!producer_) return;
    kafka_.rd_kafka_purge(producer_, RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_INFLIGHT);
    kafka_.rd_kafka_poll(producer_, 0);
    kafka_.rd_kafka_destroy(producer_);
  }

  Status start(const KafkaSettings& settings) {
    char why[256] = "";
    rd_kafka_conf_t* conf = kafka_.rd_kafka_conf_new();
    kafka_.rd_kafka_conf_set_opaque(conf, this);
    kafka_.rd_kafka_conf_set_log_cb(conf, [](const rd_kafka_t*, int, const char*, const char*) {});
    kafka_.rd_kafka_conf_set_error_cb(conf, [](rd_kafka_t*, int code, const char* text, void* to) {
      static_cast<KafkaConnection*>(to)->on_error(rd_kafka_resp_err_t(code), text);
    });
    kafka_.rd_kafka_conf_set_dr_msg_cb(conf, [](rd_kafka_t*, const auto* report, void* to) {
      static_cast<KafkaConnection*>(to)->on_report(uintptr_t(report->_private), report->err);
    });
    const bool set = std::ranges::all_of(settings, [&](const auto& setting) {
      return kafka_.rd_kafka_conf_set(conf, setting.first, setting.second.c_str(), why,
                                      sizeof why) == RD_KAFKA_CONF_OK;
    });
    if (set) producer_ = kafka_.rd_kafka_new(RD_KAFKA_PRODUCER, conf, why, sizeof why);
    if (producer_) return {};
    kafka_.rd_kafka_conf_destroy(conf);
    return fail(ErrorCode::kInvalid, fmt::format("cannot initialize librdkafka: {}", why));
  }

  Status send(std::span<TargetMessage> messages, const SendDeadline& deadline) override {
    kafka_.rd_kafka_poll(producer_, 0);  // what went wrong while it was idle is over
    failure_ = {};
    last_error_.clear();
    messages_ = messages;
    open_ = messages.size();
    for (size_t i = 0; i < messages.size() && failure_; ++i)
      if (const rd_kafka_resp_err_t error = produce(i)) on_report(i, error);
    while (open_ > 0 && failure_ && !deadline.passed())
      kafka_.rd_kafka_poll(producer_, deadline.left_ms());
    messages_ = {};
    if (open_ == 0 || !failure_) return failure_;
    if (last_error_.empty()) return deadline.missed("no delivery confirmation");
    return fail(ErrorCode::kTimeout, last_error_);
  }

 private:
  rd_kafka_resp_err_t produce(size_t index) {
    TargetMessage& message = messages_[index];
    return kafka_.rd_kafka_producev(
        producer_, RD_KAFKA_VTYPE_TOPIC, topic_.c_str(), RD_KAFKA_VTYPE_MSGFLAGS,
        RD_KAFKA_MSG_F_COPY, RD_KAFKA_VTYPE_KEY, message.key.data(), message.key.size(),
        RD_KAFKA_VTYPE_VALUE, message.body.data(), message.body.size(), RD_KAFKA_VTYPE_HEADER, "id",
        message.id.data(), ssize_t(message.id.size()), RD_KAFKA_VTYPE_OPAQUE,
        reinterpret_cast<void*>(index), RD_KAFKA_VTYPE_END);
  }

  void on_report(size_t index, rd_kafka_resp_err_t error) {
    if (index >= messages_.size()) return;
    const auto said = [&] { return topic_ + ": " + kafka_.rd_kafka_err2str(error); };
    switch (error) {
      case RD_KAFKA_RESP_ERR_NO_ERROR:
        messages_[index].outcome = {SendOutcome::Kind::kTaken, ""};
        break;
      case RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE:
      case RD_KAFKA_RESP_ERR_RECORD_LIST_TOO_LARGE:
      case RD_KAFKA_RESP_ERR_INVALID_RECORD:
        messages_[index].outcome = {SendOutcome::Kind::kRefused, said()};
        break;
      case RD_KAFKA_RESP_ERR__MSG_TIMED_OUT: return;  // send() knows a better reason
      case RD_KAFKA_RESP_ERR__FATAL: failure_ = fail(ErrorCode::kUnavailable, said()); return;
      default:
        if (failure_) failure_ = fail(ErrorCode::kDenied, said());
        return;
    }
    --open_;
  }

  void on_error(rd_kafka_resp_err_t error, const char* text) {
    if (error == RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN && !last_error_.empty()) return;
    last_error_ = text;
    if (error == RD_KAFKA_RESP_ERR__AUTHENTICATION)
      failure_ = fail(ErrorCode::kDenied, login_advice() + last_error_);
    else if (error == RD_KAFKA_RESP_ERR__SSL && last_error_.find("verify") != std::string::npos)
      failure_ =
          fail(ErrorCode::kDenied, "the broker's certificate is not trusted: " + last_error_);
    else if (error == RD_KAFKA_RESP_ERR__FATAL)
      failure_ = fail(ErrorCode::kUnavailable, last_error_);
  }

  std::string login_advice() const {
    const bool old = kafka_.rd_kafka_version() < kRightScramSince;
    if (old && last_error_.find("SCRAM") != std::string::npos)
      return "authentication failed (check the user name and password; with Kafka 4, SCRAM "
             "requires librdkafka 2.6.1 or later, but this machine has an older version): ";
    return "authentication failed (check the user name, password and --sasl): ";
  }

  const KafkaFunctions& kafka_;
  const std::string topic_;
  rd_kafka_t* producer_ = nullptr;
  // Of the send under way.
  std::span<TargetMessage> messages_;
  size_t open_ = 0;
  Status failure_;
  std::string last_error_;
};

Dialed dial_kafka(const TargetDial& dial, const SendDeadline& deadline) {
  TRY(const KafkaFunctions* kafka, load_functions<KafkaFunctions>());
  TRY(const KafkaSettings settings, kafka_settings(dial));
  auto connection = std::make_unique<KafkaConnection>(*kafka, dial.target.topic());
  TRY_STATUS(connection->start(settings));
  return connection;
}

Status complete_kafka(rows::TargetRow& target) {
  TRY_STATUS(require_topic(target, "the Kafka topic"));
  const std::string& topic = target.topic();
  const auto legal = [](unsigned char c) {
    return std::isalnum(c) || c == '.' || c == '_' || c == '-';
  };
  if (!std::ranges::all_of(topic, legal) || topic == "." || topic == "..")
    return wrong_option(
        "--topic: a Kafka topic may contain only letters, digits, '.', '_' and '-'");
  if (target.timeout_ms() != 0 && target.timeout_ms() < kKafkaTimeoutMsMin)
    return wrong_option(
        fmt::format("--timeout must be at least {}s for Kafka", kKafkaTimeoutMsMin / 1000));
  TRY_STATUS(require_user_and_password_together(target));
  const bool user = !target.user().empty();
  if (!user && !target.sasl().empty())
    return wrong_option("--sasl requires --user and --password-stdin");
  if (user && target.sasl().empty()) target.set_sasl("plain");
  const std::string& sasl = target.sasl();
  if (user && sasl != "plain" && sasl != "scram-sha-256" && sasl != "scram-sha-512")
    return wrong_option("--sasl must be plain, scram-sha-256 or scram-sha-512");
  return {};
}

}  // namespace

TargetKind kafka_kind() {
  return {.help = "Kafka brokers: HOST:PORT[,...]; use kafkas:// for TLS",
          .address = {.plain = {"kafka", 9092},
                      .secure = {"kafkas", 9093},
                      .example = "one:9092,two:9092",
                      .several_servers = true,
                      .scheme_optional = true},
          .options = {"--topic", "--sasl"},
          .complete = complete_kafka,
          .check_library = check_functions<KafkaFunctions>,
          .dial = dial_kafka};
}

}  // namespace covey
