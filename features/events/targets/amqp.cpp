// AMQP 0-9-1, through librabbitmq: persistent messages with publisher confirms. They are mandatory,
// so the broker returns one that reaches no queue before it confirms it.
#if __has_include(<rabbitmq-c/amqp.h>)
#include <rabbitmq-c/amqp.h>
#include <rabbitmq-c/ssl_socket.h>
#include <rabbitmq-c/tcp_socket.h>
#else
#include <amqp.h>
#include <amqp_ssl_socket.h>
#include <amqp_tcp_socket.h>
#endif
#include <fmt/format.h>
#include <netinet/in.h>
#include <netinet/tcp.h>

#include <algorithm>

#include "features/events/targets/kind.h"
#include "features/events/targets/wire.h"
#include "remote/shared_library.h"
#include "s3gw/auth/auth.h"

namespace covey {
namespace {

constexpr size_t kVirtualHostBytesMax = 255;
constexpr amqp_channel_t kAmqpChannel = 1;
constexpr int kAmqpGoodbyeMs = 200;

struct AmqpFunctions {
  static constexpr std::string_view kPackage = "librabbitmq4";
  SharedLibrary library{{"librabbitmq.so.4"}};
  COVEY_LOADED(amqp_new_connection);
  COVEY_LOADED(amqp_destroy_connection);
  COVEY_LOADED(amqp_tcp_socket_new);
  COVEY_LOADED(amqp_ssl_socket_new);
  COVEY_LOADED(amqp_ssl_socket_get_context);
  COVEY_LOADED(amqp_ssl_socket_set_verify_hostname);
  COVEY_LOADED(amqp_socket_open_noblock);
  COVEY_LOADED(amqp_get_sockfd);
  COVEY_LOADED(amqp_set_handshake_timeout);
  COVEY_LOADED(amqp_set_rpc_timeout);
  COVEY_LOADED(amqp_login);
  COVEY_LOADED(amqp_channel_open);
  COVEY_LOADED(amqp_confirm_select);
  COVEY_LOADED(amqp_get_rpc_reply);
  COVEY_LOADED(amqp_basic_publish);
  COVEY_LOADED(amqp_simple_wait_frame_noblock);
  COVEY_LOADED(amqp_maybe_release_buffers);
  COVEY_LOADED(amqp_connection_close);
  COVEY_LOADED(amqp_error_string2);
};

amqp_bytes_t amqp_bytes(std::string_view text) {
  return {text.size(), const_cast<char*>(text.data())};
}

std::string_view amqp_text(amqp_bytes_t bytes) {
  return {static_cast<const char*>(bytes.bytes), bytes.len};
}

timeval amqp_span(int ms) { return {ms / 1000, ms % 1000 * 1000 + 1}; }

// Fails if the broker closes the channel or the connection with this method.
Status check_not_closing(const amqp_method_t& method) {
  amqp_bytes_t why;
  if (method.id == AMQP_CONNECTION_CLOSE_METHOD)
    why = static_cast<amqp_connection_close_t*>(method.decoded)->reply_text;
  else if (method.id == AMQP_CHANNEL_CLOSE_METHOD)
    why = static_cast<amqp_channel_close_t*>(method.decoded)->reply_text;
  else
    return {};
  return fail(ErrorCode::kUnavailable,
              fmt::format("the broker returned an error: {}", amqp_text(why)));
}

class AmqpConnection final : public TargetConnection {
 public:
  AmqpConnection(const AmqpFunctions& amqp, const rows::TargetRow& target)
      : amqp_(amqp), target_(target), state_(amqp.amqp_new_connection()) {}

  ~AmqpConnection() override {
    if (in_order_) {
      timeval most = amqp_span(kAmqpGoodbyeMs);
      amqp_.amqp_set_rpc_timeout(state_, &most);
      amqp_.amqp_connection_close(state_, AMQP_REPLY_SUCCESS);
    }
    amqp_.amqp_destroy_connection(state_);
  }

  Status connect(const TargetDial& dial, const SendDeadline& deadline) {
    const Address& server = dial.address.servers.front();
    amqp_socket_t* socket = !state_            ? nullptr
                            : dial.address.tls ? amqp_.amqp_ssl_socket_new(state_)
                                               : amqp_.amqp_tcp_socket_new(state_);
    if (!socket) return check(AMQP_STATUS_NO_MEMORY);
    if (dial.address.tls) {
      // OpenSSL checks the host instead: the library's own check knows no numeric addresses.
      auto* context = static_cast<SSL_CTX*>(amqp_.amqp_ssl_socket_get_context(socket));
      TRY_STATUS(dial.trust.apply(context, server.host));
      amqp_.amqp_ssl_socket_set_verify_hostname(socket, 0);
    }
    timeval left = amqp_span(deadline.left_ms());
    const int opened =
        amqp_.amqp_socket_open_noblock(socket, server.host.c_str(), server.port, &left);
    if (opened != AMQP_STATUS_OK) {
      // The library does not say why. A connection of our own does.
      if (!deadline.passed()) {
        TRY_STATUS(TargetWire::open(server, dial.address.tls ? &dial.trust : nullptr, deadline));
      }
      return fail(ErrorCode::kUnavailable, fmt::format("cannot connect to {}: {}", server.str(),
                                                       amqp_.amqp_error_string2(opened)));
    }
    // The library writes without a limit of time, and a broker short of memory stops reading.
    const unsigned most_ms = target_.timeout_ms();
    setsockopt(amqp_.amqp_get_sockfd(state_), IPPROTO_TCP, TCP_USER_TIMEOUT, &most_ms,
               sizeof most_ms);
    return log_in(dial.address.path, deadline);
  }

  Status send(std::span<TargetMessage> messages, const SendDeadline& deadline) override {
    in_order_ = false;
    const uint64_t first_tag = next_tag_;
    for (const TargetMessage& message : messages) {
      TRY_STATUS(publish(message));
      ++next_tag_;
    }
    while (!std::ranges::all_of(messages, [](const auto& m) { return m.outcome.has_value(); })) {
      amqp_.amqp_maybe_release_buffers(state_);
      amqp_frame_t frame;
      timeval left = amqp_span(deadline.left_ms());
      const int got = amqp_.amqp_simple_wait_frame_noblock(state_, &frame, &left);
      if (got == AMQP_STATUS_TIMEOUT || deadline.passed())
        return deadline.missed("no publisher confirmation");
      TRY_STATUS(check(got));
      if (frame.frame_type != AMQP_FRAME_METHOD) continue;
      TRY_STATUS(on_method(frame.payload.method, messages, first_tag));
    }
    in_order_ = true;
    return {};
  }

 private:
  Status log_in(const std::string& virtual_host, const SendDeadline& deadline) {
    timeval left = amqp_span(deadline.left_ms());
    amqp_.amqp_set_handshake_timeout(state_, &left);
    amqp_.amqp_set_rpc_timeout(state_, &left);
    const bool guest = target_.user().empty();
    TRY_STATUS(
        check(amqp_.amqp_login(state_, virtual_host.c_str(), kAmqpChannel, AMQP_DEFAULT_FRAME_SIZE,
                               0, AMQP_SASL_METHOD_PLAIN, guest ? "guest" : target_.user().c_str(),
                               guest ? "guest" : target_.password().c_str())));
    amqp_.amqp_channel_open(state_, kAmqpChannel);
    TRY_STATUS(check(amqp_.amqp_get_rpc_reply(state_)));
    amqp_.amqp_confirm_select(state_, kAmqpChannel);
    return check(amqp_.amqp_get_rpc_reply(state_));
  }

  Status publish(const TargetMessage& message) {
    amqp_basic_properties_t properties{};
    properties._flags =
        AMQP_BASIC_CONTENT_TYPE_FLAG | AMQP_BASIC_DELIVERY_MODE_FLAG | AMQP_BASIC_MESSAGE_ID_FLAG;
    properties.content_type = amqp_bytes("application/json");
    properties.delivery_mode = AMQP_DELIVERY_PERSISTENT;
    properties.message_id = amqp_bytes(message.id);
    return check(amqp_.amqp_basic_publish(state_, kAmqpChannel, amqp_bytes(target_.exchange()),
                                          amqp_bytes(target_.topic()), /*mandatory=*/1,
                                          /*immediate=*/0, &properties, amqp_bytes(message.body)));
  }

  Status on_method(const amqp_method_t& method, std::span<TargetMessage> messages,
                   uint64_t first_tag) {
    const auto settle = [&](uint64_t tag, bool and_earlier, const SendOutcome& outcome) {
      for (size_t i = 0; i < messages.size(); ++i)
        if (!messages[i].outcome && (first_tag + i == tag || (and_earlier && first_tag + i < tag)))
          messages[i].outcome = outcome;
    };
    if (method.id == AMQP_BASIC_ACK_METHOD) {
      const auto& ack = *static_cast<amqp_basic_ack_t*>(method.decoded);
      settle(ack.delivery_tag, ack.multiple, {SendOutcome::Kind::kTaken, ""});
    } else if (method.id == AMQP_BASIC_NACK_METHOD) {
      const auto& nack = *static_cast<amqp_basic_nack_t*>(method.decoded);
      settle(nack.delivery_tag, nack.multiple,
             {SendOutcome::Kind::kAway,
              "the broker rejected the message; the queue may be full or down"});
    } else if (method.id == AMQP_BASIC_RETURN_METHOD) {
      // All messages go the same way, so no later confirm of this send counts.
      return fail(ErrorCode::kNotFound,
                  fmt::format("no queue matches the routing key '{}'; declare or bind one",
                              target_.topic()));
    }
    return check_not_closing(method);
  }

  Status check(int status) const {
    if (status == AMQP_STATUS_OK) return {};
    return fail(ErrorCode::kUnavailable, amqp_.amqp_error_string2(status));
  }
  Status check(const amqp_rpc_reply_t& reply) const {
    if (reply.reply_type == AMQP_RESPONSE_NORMAL) return {};
    if (reply.reply_type == AMQP_RESPONSE_SERVER_EXCEPTION) {
      TRY_STATUS(check_not_closing(reply.reply));
    }
    return check(reply.library_error != 0 ? reply.library_error : AMQP_STATUS_BAD_AMQP_DATA);
  }

  const AmqpFunctions& amqp_;
  const rows::TargetRow& target_;
  const amqp_connection_state_t state_;
  uint64_t next_tag_ = 1;  // the broker counts the messages of a channel
  bool in_order_ = false;  // the last send ended well
};

Dialed dial_amqp(const TargetDial& dial, const SendDeadline& deadline) {
  TRY(const AmqpFunctions* amqp, load_functions<AmqpFunctions>());
  auto connection = std::make_unique<AmqpConnection>(*amqp, dial.target);
  TRY_STATUS(connection->connect(dial, deadline));
  return connection;
}

Result<std::string> parse_virtual_host(std::string_view path) {
  const auto name = percent_decode(path);
  if (!name || name->size() > kVirtualHostBytesMax ||
      std::ranges::any_of(*name, [](unsigned char c) { return c < ' '; }))
    return wrong_option("the path is not a valid virtual host name");
  return name->empty() ? "/" : *name;
}

Status complete_amqp(rows::TargetRow& target) {
  if (target.exchange().empty()) {
    TRY_STATUS(require_topic(target, "the queue, or the routing key if --exchange is used"));
  }
  return require_user_and_password_together(target);
}

}  // namespace

TargetKind amqp_kind() {
  return {.help = "an AMQP 0-9-1 broker: amqp:// or amqps://",
          .address = {.plain = {"amqp", 5672},
                      .secure = {"amqps", 5671},
                      .example = "amqp://host/vhost",
                      .parse_path = parse_virtual_host},
          .options = {"--topic", "--exchange"},
          .complete = complete_amqp,
          .check_library = check_functions<AmqpFunctions>,
          .dial = dial_amqp};
}

}  // namespace covey
