// The checks and defaults that all kinds of target share.
#include <fmt/format.h>

#include <algorithm>

#include "features/events/targets/kind.h"
#include "features/events/targets/sinks.h"
#include "remote/trust.h"

namespace covey {
namespace {

using TargetOptions = rows::TargetRow;

constexpr uint32_t kTargetConnectionsMax = 32;
constexpr uint32_t kTimeoutMs = 10'000, kTimeoutMsMin = 100, kTimeoutMsMax = 60'000;
constexpr size_t kTopicBytesMax = 249;  // Kafka's limit; AMQP's is 255
constexpr size_t kUserBytesMax = 255, kPasswordBytesMax = 4096;
constexpr size_t kCaBytesMax = 32 << 10;

bool has_control(std::string_view text) {
  return std::ranges::any_of(text, [](unsigned char c) { return c < ' ' || c == 0x7f; });
}

Status check_kind_takes(const TargetKind& kind, const TargetOptions& target) {
  const std::pair<std::string_view, bool> options[] = {
      {"an address", !target.address().empty()},
      {"--topic", !target.topic().empty()},
      {"--exchange", !target.exchange().empty()},
      {"--user", !target.user().empty()},
      {"--password-stdin", !target.password().empty()},
      {"--signing-key-file", !target.signing_key().empty()},
      {"--ca", !target.ca().empty()},
      {"--sasl", !target.sasl().empty()},
      {"--mqtt5", target.mqtt5()},
      {"--connections", target.connections() != 0},
      {"--timeout", target.timeout_ms() != 0},
      {"--batch", target.batch() > 1},
      {"--max-length", target.max_length() != 0},
      {"--reader", target.readers_size() != 0},
  };
  for (const auto& [option, given] : options)
    if (given && !takes_option(kind, option))
      return wrong_option(fmt::format("{} applies only to {}", option, kind_options(option)));
  return {};
}

Status check_text(std::string_view option, std::string_view text, size_t most) {
  if (text.size() <= most && !has_control(text)) return {};
  return wrong_option(fmt::format(
      "{} must be at most {} bytes long and contain no control characters", option, most));
}

Status check_ca(const std::string& ca, const TargetAddress& address) {
  if (ca.empty()) return {};
  if (!address.tls) return wrong_option("--ca requires an address with a TLS scheme");
  if (ca.size() > kCaBytesMax)
    return wrong_option(fmt::format(
        "the --ca file must be at most {} KiB; include only this target's CA certificate",
        kCaBytesMax >> 10));
  if (ca.find("PRIVATE KEY") != std::string::npos)
    return wrong_option("--ca: the file contains a private key; provide only the certificate");
  if (!holds_certificates(ca))
    return wrong_option("--ca: the file does not contain a PEM certificate");
  return {};
}

Status complete_numbers(TargetOptions& target) {
  if (target.connections() == 0) target.set_connections(1);
  if (target.timeout_ms() == 0) target.set_timeout_ms(kTimeoutMs);
  if (target.batch() == 0) target.set_batch(1);
  if (target.connections() > kTargetConnectionsMax)
    return wrong_option(
        fmt::format("--connections must be between 1 and {}", kTargetConnectionsMax));
  if (target.timeout_ms() < kTimeoutMsMin || target.timeout_ms() > kTimeoutMsMax)
    return wrong_option(
        fmt::format("--timeout must be between {}ms and {}s", kTimeoutMsMin, kTimeoutMsMax / 1000));
  return {};
}

}  // namespace

std::unexpected<Error> wrong_option(std::string text) {
  return fail(ErrorCode::kInvalid, std::move(text));
}

Status require_topic(const rows::TargetRow& target, std::string_view meaning) {
  if (!target.topic().empty()) return {};
  return wrong_option(fmt::format("--topic is required; it specifies {}", meaning));
}

Status require_user_for_password(const rows::TargetRow& target) {
  if (target.password().empty() || !target.user().empty()) return {};
  return wrong_option("--user is required when a password is used with this kind of target");
}

Status require_user_and_password_together(const rows::TargetRow& target) {
  if (!target.user().empty() && target.password().empty())
    return wrong_option("--user requires --password-stdin");
  return require_user_for_password(target);
}

Status complete_target(rows::TargetRow& target) {
  const TargetKind* kind = find_kind(target.kind());
  if (!kind) return wrong_option("this release does not support this kind of target");
  if (!TargetOptions::Format_IsValid(target.format()))
    return wrong_option("--format must be aws or minio");
  TRY_STATUS(check_kind_takes(*kind, target));
  if (!kind->dial) return {};
  TRY(const TargetAddress address, parse_target_address(target));
  TRY_STATUS(check_text("--topic", target.topic(), kTopicBytesMax));
  TRY_STATUS(check_text("--exchange", target.exchange(), kTopicBytesMax));
  TRY_STATUS(check_text("--user", target.user(), kUserBytesMax));
  if (target.password().size() > kPasswordBytesMax || has_control(target.password()))
    return wrong_option(fmt::format("--password-stdin expects a single line of at most {} bytes",
                                    kPasswordBytesMax));
  TRY_STATUS(kind->complete(target));
  TRY_STATUS(check_ca(target.ca(), address));
  return complete_numbers(target);
}

std::string shown_address(const rows::TargetRow& target) {
  const auto address = parse_target_address(target);
  if (!address) return "";
  const std::string scheme = address->scheme.empty() ? "" : address->scheme + "://";
  // Many services put the secret of a webhook into its path.
  if (find_kind(target.kind())->address.is_url)
    return scheme + address->authority + (address->path == "/" ? "/" : "/...");
  const bool has_path = !address->path.empty() && address->path != "/";
  return scheme + server_list(*address) + (has_path ? "/" + address->path : "");
}

}  // namespace covey
