// MQTT 3.1.1 and 5, through libmosquitto: QoS 1, not retained, in a clean session.
#include <fmt/format.h>
#include <mosquitto.h>
#include <mqtt_protocol.h>
#include <openssl/ssl.h>
#include <poll.h>

#include <map>
#include <system_error>

#include "base/os/os_rng.h"
#include "features/events/targets/kind.h"
#include "features/events/targets/wire.h"
#include "remote/shared_library.h"

namespace covey {
namespace {

// Nobody pings while the connection is idle, and a sink closes it sooner than this.
constexpr int kMqttKeepAliveS = 120;

struct MqttFunctions {
  static constexpr std::string_view kPackage = "libmosquitto1";
  SharedLibrary library{{"libmosquitto.so.1"}};
  COVEY_LOADED(mosquitto_lib_init);
  COVEY_LOADED(mosquitto_new);
  COVEY_LOADED(mosquitto_destroy);
  COVEY_LOADED(mosquitto_int_option);
  COVEY_LOADED(mosquitto_void_option);
  COVEY_LOADED(mosquitto_username_pw_set);
  COVEY_LOADED(mosquitto_connect_callback_set);
  COVEY_LOADED(mosquitto_publish_v5_callback_set);
  COVEY_LOADED(mosquitto_connect);
  COVEY_LOADED(mosquitto_disconnect);
  COVEY_LOADED(mosquitto_publish);
  COVEY_LOADED(mosquitto_socket);
  COVEY_LOADED(mosquitto_ssl_get);
  COVEY_LOADED(mosquitto_want_write);
  COVEY_LOADED(mosquitto_loop_read);
  COVEY_LOADED(mosquitto_loop_write);
  COVEY_LOADED(mosquitto_strerror);
  COVEY_LOADED(mosquitto_connack_string);
  COVEY_LOADED(mosquitto_reason_string);
  void start() const { mosquitto_lib_init(); }
};

// The library has no thread here. It calls back inside turn().
class MqttConnection final : public TargetConnection {
 public:
  MqttConnection(const MqttFunctions& mqtt, const rows::TargetRow& target)
      : mqtt_(mqtt), target_(target) {}

  ~MqttConnection() override {
    if (connack_ == 0) mqtt_.mosquitto_disconnect(client_);
    mqtt_.mosquitto_destroy(client_);
  }

  // `tls`: null for none.
  Status connect(const Address& server, SSL_CTX* tls, const SendDeadline& deadline) {
    // A broker drops the older of two connections with one id. Every broker takes 23 letters.
    const std::string id = fmt::format("covey{:016x}", OsRng().next());
    client_ = mqtt_.mosquitto_new(id.c_str(), true, this);
    if (!client_) return failure(MOSQ_ERR_NOMEM);
    mqtt_.mosquitto_int_option(client_, MOSQ_OPT_PROTOCOL_VERSION,
                               target_.mqtt5() ? MQTT_PROTOCOL_V5 : MQTT_PROTOCOL_V311);
    mqtt_.mosquitto_int_option(client_, MOSQ_OPT_TCP_NODELAY, 1);
    if (tls) {
      TRY_STATUS(check(mqtt_.mosquitto_int_option(client_, MOSQ_OPT_SSL_CTX_WITH_DEFAULTS, 0)));
      TRY_STATUS(check(mqtt_.mosquitto_void_option(client_, MOSQ_OPT_SSL_CTX, tls)));
    }
    if (!target_.user().empty()) {
      const char* password = target_.password().empty() ? nullptr : target_.password().c_str();
      TRY_STATUS(check(mqtt_.mosquitto_username_pw_set(client_, target_.user().c_str(), password)));
    }
    mqtt_.mosquitto_connect_callback_set(client_, [](mosquitto*, void* to, int code) {
      static_cast<MqttConnection*>(to)->connack_ = code;
    });
    mqtt_.mosquitto_publish_v5_callback_set(
        client_, [](mosquitto*, void* to, int packet, int reason, const mosquitto_property*) {
          static_cast<MqttConnection*>(to)->on_puback(packet, reason);
        });
    Status going =
        check(mqtt_.mosquitto_connect(client_, server.host.c_str(), server.port, kMqttKeepAliveS));
    while (going && !connack_) going = turn(deadline);
    if (connack_.value_or(0) == 0) return going;
    const char* why = *connack_ < MQTT_RC_UNSPECIFIED ? mqtt_.mosquitto_connack_string(*connack_)
                                                      : mqtt_.mosquitto_reason_string(*connack_);
    return fail(
        ErrorCode::kDenied,
        fmt::format("the broker refused the connection (check the user name and password): {}",
                    why));
  }

  Status send(std::span<TargetMessage> messages, const SendDeadline& deadline) override {
    Status going;
    for (TargetMessage& message : messages) {
      int packet = 0;
      const int code =
          mqtt_.mosquitto_publish(client_, &packet, target_.topic().c_str(),
                                  int(message.body.size()), message.body.data(), 1, false);
      if (code == MOSQ_ERR_OVERSIZE_PACKET) {
        message.outcome = {SendOutcome::Kind::kRefused,
                           "the message exceeds the broker's size limit"};
        reusable_ = false;  // the library keeps the message among those in flight
        continue;
      }
      if (!(going = check(code))) break;
      open_[packet] = &message;
    }
    while (going && !open_.empty()) going = turn(deadline);
    open_.clear();
    return going;
  }

  bool reusable() const override { return reusable_; }

 private:
  // Instead of mosquitto_loop, whose select() fails in a process with over 1024 open files.
  Status turn(const SendDeadline& deadline) {
    if (deadline.passed()) return deadline.missed("no response");
    const auto* tls = static_cast<SSL*>(mqtt_.mosquitto_ssl_get(client_));
    const bool buffered = tls && SSL_pending(tls) > 0;
    pollfd socket{mqtt_.mosquitto_socket(client_), POLLIN, 0};
    if (socket.fd < 0) return failure(MOSQ_ERR_CONN_LOST);
    if (mqtt_.mosquitto_want_write(client_)) socket.events |= POLLOUT;
    poll(&socket, 1, buffered ? 0 : deadline.left_ms());
    if (buffered || (socket.revents & ~POLLOUT)) {
      TRY_STATUS(check(mqtt_.mosquitto_loop_read(client_, 1)));
    }
    return socket.revents & POLLOUT ? check(mqtt_.mosquitto_loop_write(client_, 1)) : Status();
  }

  void on_puback(int packet, int reason) {
    const auto found = open_.find(packet);
    if (found == open_.end()) return;
    SendOutcome outcome{SendOutcome::Kind::kTaken, ""};
    if (reason >= MQTT_RC_UNSPECIFIED) {
      const bool of_message =
          reason == MQTT_RC_PAYLOAD_FORMAT_INVALID || reason == MQTT_RC_PACKET_TOO_LARGE;
      outcome = {of_message ? SendOutcome::Kind::kRefused : SendOutcome::Kind::kAway,
                 fmt::format("{}: {}", target_.topic(), mqtt_.mosquitto_reason_string(reason))};
    }
    found->second->outcome = std::move(outcome);
    open_.erase(found);
  }

  Status check(int code) const { return code == MOSQ_ERR_SUCCESS ? Status() : failure(code); }
  Status failure(int code) const {
    return fail(ErrorCode::kUnavailable, code == MOSQ_ERR_ERRNO
                                             ? std::generic_category().message(errno)
                                             : mqtt_.mosquitto_strerror(code));
  }

  const MqttFunctions& mqtt_;
  const rows::TargetRow& target_;
  mosquitto* client_ = nullptr;
  std::optional<int> connack_;
  std::map<int, TargetMessage*> open_;  // by the id of the packet
  bool reusable_ = true;
};

Dialed dial_mqtt(const TargetDial& dial, const SendDeadline& deadline) {
  TRY(const MqttFunctions* mqtt, load_functions<MqttFunctions>());
  Address server = dial.address.servers.front();
  // The library connects without a limit of time, and does not say why TLS failed. So a connection
  // of our own finds out first whether the broker is there.
  TRY(auto probe, TargetWire::open(server, dial.address.tls ? &dial.trust : nullptr, deadline));
  SSL_CTX* tls = nullptr;
  if (dial.address.tls) {
    TRY(tls, dial.trust.context(server.host));
  } else {
    server = probe->peer();
  }
  probe.reset();
  auto connection = std::make_unique<MqttConnection>(*mqtt, dial.target);
  TRY_STATUS(connection->connect(server, tls, deadline));
  return connection;
}

Status complete_mqtt(rows::TargetRow& target) {
  TRY_STATUS(require_topic(target, "the MQTT topic"));
  if (target.topic().find_first_of("+#") != std::string::npos)
    return wrong_option(
        "--topic must not contain the wildcards '+' or '#'; specify a single topic");
  return require_user_for_password(target);
}

}  // namespace

TargetKind mqtt_kind() {
  return {.help = "an MQTT broker: mqtt:// or mqtts://",
          .address = {.plain = {"mqtt", 1883},
                      .secure = {"mqtts", 8883},
                      .example = "mqtt://host:1883"},
          .options = {"--topic", "--mqtt5"},
          .complete = complete_mqtt,
          .check_library = check_functions<MqttFunctions>,
          .dial = dial_mqtt};
}

}  // namespace covey
