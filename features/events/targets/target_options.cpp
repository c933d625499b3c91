// What an operator may say of each kind of target.
#include <fmt/format.h>
#include <sodium.h>

#include <algorithm>

#include "features/events/targets/sinks.h"
#include "features/events/targets/target_address.h"
#include "remote/trust.h"

namespace covey {
namespace {

using TargetOptions = rows::TargetRow;

constexpr uint32_t kWebhookConnections = 4, kBrokerConnections = 1, kTargetConnectionsMax = 32;
constexpr uint32_t kTimeoutMs = 10'000, kTimeoutMsMin = 100, kTimeoutMsMax = 60'000;
constexpr uint32_t kKafkaTimeoutMsMin = 1000;  // a new producer waits half of that for its id
constexpr uint32_t kRecordsMax = 100;
constexpr size_t kSigningKeyBytes = 32, kSigningKeyBytesMin = 16, kSigningKeyBytesMax = 256;
constexpr size_t kTopicBytesMax = 249;  // Kafka's limit; AMQP's is 255
constexpr size_t kUserBytesMax = 255, kPasswordBytesMax = 4096;
constexpr size_t kCaBytesMax = 32 << 10;
constexpr uint64_t kStreamLengthMax = 1'000'000'000'000;

tl::unexpected<Error> wrong_option(std::string text) {
  return fail(ErrorCode::kInvalid, std::move(text));
}

bool has_control(std::string_view text) {
  return std::ranges::any_of(text, [](unsigned char c) { return c < ' ' || c == 0x7f; });
}

Status check_kind_takes(const TargetOptions& target) {
  const auto kind = target.kind();
  const bool queue = kind == TargetOptions::QUEUE, webhook = kind == TargetOptions::WEBHOOK;
  const struct {
    std::string_view option;
    bool given, taken;
    std::string_view by;
  } options[] = {
      {"an address", !target.address().empty(), !queue, "targets other than --queue"},
      {"--topic", !target.topic().empty(), !queue && !webhook, "brokers"},
      {"--exchange", !target.exchange().empty(), kind == TargetOptions::AMQP, "--amqp"},
      {"--user", !target.user().empty(), !queue, "targets other than --queue"},
      {"--password-stdin", !target.password().empty(), !queue, "targets other than --queue"},
      {"--signing-key-file", !target.signing_key().empty(), webhook, "--webhook"},
      {"--ca", !target.ca().empty(), !queue, "targets other than --queue"},
      {"--sasl", !target.sasl().empty(), kind == TargetOptions::KAFKA, "--kafka"},
      {"--mqtt5", target.mqtt5(), kind == TargetOptions::MQTT, "--mqtt"},
      {"--connections", target.connections() != 0, !queue, "targets other than --queue"},
      {"--timeout", target.timeout_ms() != 0, !queue, "targets other than --queue"},
      {"--batch", target.batch() > 1, webhook, "--webhook"},
      {"--max-length", target.max_length() != 0, kind == TargetOptions::REDIS, "--redis"},
      {"--reader", target.readers_size() != 0, queue, "--queue"},
  };
  for (const auto& one : options)
    if (one.given && !one.taken)
      return wrong_option(fmt::format("{} is only for {}. Leave it out", one.option, one.by));
  return {};
}

Status check_topic(const TargetOptions& target) {
  const std::string& topic = target.topic();
  if (topic.size() > kTopicBytesMax || has_control(topic))
    return wrong_option(
        fmt::format("--topic takes at most {} bytes, and no control characters", kTopicBytesMax));
  if (target.exchange().size() > kTopicBytesMax || has_control(target.exchange()))
    return wrong_option(fmt::format("--exchange takes at most {} bytes, and no control characters",
                                    kTopicBytesMax));
  const auto missing = [](std::string_view what) {
    return wrong_option(fmt::format("--topic is missing. It names {}", what));
  };
  switch (target.kind()) {
    case TargetOptions::KAFKA: {
      if (topic.empty()) return missing("the Kafka topic");
      const auto legal = [](unsigned char c) {
        return std::isalnum(c) || c == '.' || c == '_' || c == '-';
      };
      if (!std::ranges::all_of(topic, legal) || topic == "." || topic == "..")
        return wrong_option("--topic: a Kafka topic has letters, digits, '.', '_' and '-'");
      return {};
    }
    case TargetOptions::MQTT:
      if (topic.empty()) return missing("the MQTT topic");
      if (topic.find_first_of("+#") != std::string::npos)
        return wrong_option("--topic: '+' and '#' are for subscribers. Name one topic");
      return {};
    case TargetOptions::NATS:
      if (topic.empty()) return missing("the subject, which a JetStream stream must take");
      if (topic.find_first_of("*> ") != std::string::npos ||
          ("." + topic + ".").find("..") != std::string::npos)
        return wrong_option("--topic: a subject is words with dots between, without '*' and '>'");
      return {};
    case TargetOptions::AMQP:
      if (topic.empty() && target.exchange().empty())
        return missing("the queue, or the routing key if there is an --exchange");
      return {};
    case TargetOptions::REDIS:
      if (topic.empty()) return missing("the key of the stream");
      return {};
    default: return {};
  }
}

Status complete_login(TargetOptions& target) {
  const auto kind = target.kind();
  const bool user = !target.user().empty(), password = !target.password().empty();
  if (target.user().size() > kUserBytesMax || has_control(target.user()))
    return wrong_option(
        fmt::format("--user takes at most {} bytes, and no control characters", kUserBytesMax));
  if (target.password().size() > kPasswordBytesMax || has_control(target.password()))
    return wrong_option(
        fmt::format("--password-stdin takes one line of at most {} bytes", kPasswordBytesMax));
  if (kind == TargetOptions::WEBHOOK && target.user().find(':') != std::string::npos)
    return wrong_option("--user: HTTP takes no ':' in the name of a user");
  const bool needs_both = kind == TargetOptions::KAFKA || kind == TargetOptions::AMQP;
  if (password && !user && (needs_both || kind == TargetOptions::MQTT))
    return wrong_option("--user is missing: this kind of target takes no password without one");
  if (user && !password && needs_both) return wrong_option("--user needs --password-stdin");
  if (kind != TargetOptions::KAFKA) return {};
  if (!user && !target.sasl().empty())
    return wrong_option("--sasl needs --user and --password-stdin");
  if (user && target.sasl().empty()) target.set_sasl("plain");
  const std::string& sasl = target.sasl();
  if (user && sasl != "plain" && sasl != "scram-sha-256" && sasl != "scram-sha-512")
    return wrong_option("--sasl is plain, scram-sha-256 or scram-sha-512");
  return {};
}

Status check_ca(const std::string& ca, const TargetAddress& address) {
  if (ca.empty()) return {};
  if (!address.tls) return wrong_option("--ca needs an address whose scheme asks for TLS");
  if (ca.size() > kCaBytesMax)
    return wrong_option(fmt::format(
        "--ca takes at most {} KiB. Give only the authority of this target", kCaBytesMax >> 10));
  if (ca.find("PRIVATE KEY") != std::string::npos)
    return wrong_option("--ca: the file holds a private key. Give the certificate alone");
  if (!holds_certificates(ca)) return wrong_option("--ca: the file holds no certificate as PEM");
  return {};
}

Status complete_numbers(TargetOptions& target) {
  const bool webhook = target.kind() == TargetOptions::WEBHOOK;
  if (target.connections() == 0)
    target.set_connections(webhook ? kWebhookConnections : kBrokerConnections);
  if (target.timeout_ms() == 0) target.set_timeout_ms(kTimeoutMs);
  if (target.batch() == 0) target.set_batch(1);
  if (target.connections() > kTargetConnectionsMax)
    return wrong_option(fmt::format("--connections is from 1 to {}", kTargetConnectionsMax));
  if (target.timeout_ms() < kTimeoutMsMin || target.timeout_ms() > kTimeoutMsMax)
    return wrong_option(
        fmt::format("--timeout is from {}ms to {}s", kTimeoutMsMin, kTimeoutMsMax / 1000));
  if (target.kind() == TargetOptions::KAFKA && target.timeout_ms() < kKafkaTimeoutMsMin)
    return wrong_option(
        fmt::format("--timeout is at least {}s for Kafka", kKafkaTimeoutMsMin / 1000));
  if (target.batch() > kRecordsMax)
    return wrong_option(fmt::format("--batch is from 1 to {}", kRecordsMax));
  if (target.max_length() > kStreamLengthMax)
    return wrong_option(fmt::format("--max-length is at most {}", kStreamLengthMax));
  return {};
}

Status complete_signing_key(TargetOptions& target) {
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

Status complete_target(rows::TargetRow& target) {
  if (!TargetOptions::Kind_IsValid(target.kind()))
    return wrong_option("this release does not know that kind of target");
  if (!TargetOptions::Format_IsValid(target.format()))
    return wrong_option("--format is aws or minio");
  TRY_STATUS(check_kind_takes(target));
  if (target.kind() == TargetOptions::QUEUE) return {};
  TRY(const TargetAddress address, parse_target_address(target));
  TRY_STATUS(check_topic(target));
  TRY_STATUS(complete_login(target));
  TRY_STATUS(check_ca(target.ca(), address));
  TRY_STATUS(complete_numbers(target));
  return target.kind() == TargetOptions::WEBHOOK ? complete_signing_key(target) : Status();
}

std::string shown_address(const rows::TargetRow& target) {
  if (target.kind() == TargetOptions::QUEUE) return "";
  const auto address = parse_target_address(target);
  if (!address) return "";
  const std::string scheme = address->scheme.empty() ? "" : address->scheme + "://";
  // Many services put the secret of a webhook into its path.
  if (target.kind() == TargetOptions::WEBHOOK)
    return scheme + address->authority + (address->path == "/" ? "/" : "/...");
  const bool has_path = !address->path.empty() && address->path != "/";
  return scheme + server_list(*address) + (has_path ? "/" + address->path : "");
}

}  // namespace covey
