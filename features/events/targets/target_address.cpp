#include "features/events/targets/target_address.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/os/address.h"
#include "s3gw/auth/auth.h"

namespace covey {
namespace {

constexpr size_t kAddressBytesMax = 2048;
constexpr size_t kServersMax = 16;
constexpr size_t kVirtualHostBytesMax = 255;
constexpr size_t kDatabaseDigitsMax = 5;

struct AddressForm {
  std::string_view option, plain, secure;
  uint16_t plain_port, secure_port;
  bool several;
  std::string_view example;
};

AddressForm form_of(rows::TargetRow::Kind kind) {
  using Row = rows::TargetRow;
  switch (kind) {
    case Row::KAFKA: return {"--kafka", "kafka", "kafkas", 9092, 9093, true, "one:9092,two:9092"};
    case Row::MQTT: return {"--mqtt", "mqtt", "mqtts", 1883, 8883, false, "mqtt://host:1883"};
    case Row::NATS: return {"--nats", "nats", "tls", 4222, 4222, true, "nats://host:4222"};
    case Row::AMQP: return {"--amqp", "amqp", "amqps", 5672, 5671, false, "amqp://host/vhost"};
    case Row::REDIS: return {"--redis", "redis", "rediss", 6379, 6379, false, "redis://host/0"};
    default: return {"--webhook", "http", "https", 80, 443, false, "https://host/path"};
  }
}

tl::unexpected<Error> wrong_address(const AddressForm& form, std::string_view why) {
  return fail(ErrorCode::kInvalid,
              fmt::format("{}: {}. Write it like {}", form.option, why, form.example));
}

// Removes "scheme://" from the front of `text`. Empty: there is none.
std::string_view take_scheme(std::string_view& text) {
  const size_t end = text.find("://");
  if (end == std::string_view::npos || text.find_first_of(",/") < end) return {};
  const std::string_view scheme = text.substr(0, end);
  text.remove_prefix(end + 3);
  return scheme;
}

Result<std::string> path_of(rows::TargetRow::Kind kind, std::string_view rest) {
  const AddressForm form = form_of(kind);
  if (kind == rows::TargetRow::WEBHOOK) {
    if (rest.find('#') != std::string_view::npos)
      return wrong_address(form, "the part after '#' would never reach the server");
    return (rest.starts_with('/') ? "" : "/") + std::string(rest);
  }
  if (rest.find_first_of("?#") != std::string_view::npos)
    return wrong_address(form, "the address takes no '?' and no '#'");
  if (rest.starts_with('/')) rest.remove_prefix(1);
  if (kind == rows::TargetRow::AMQP) {
    auto name = percent_decode(rest);
    if (!name || name->size() > kVirtualHostBytesMax ||
        std::ranges::any_of(*name, [](unsigned char c) { return c < ' '; }))
      return wrong_address(form, "the path is not the name of a virtual host");
    return name->empty() ? "/" : *name;
  }
  if (kind == rows::TargetRow::REDIS) {
    if (rest.size() > kDatabaseDigitsMax || rest.find_first_not_of("0123456789") != rest.npos)
      return wrong_address(form, "the path is not the number of a database");
    return std::string(rest);
  }
  if (!rest.empty()) return wrong_address(form, "the address takes no path; the topic is --topic");
  return std::string();
}

}  // namespace

Result<TargetAddress> parse_target_address(const rows::TargetRow& target) {
  const AddressForm form = form_of(target.kind());
  std::string_view text = target.address();
  if (text.empty()) return wrong_address(form, "the address is missing");
  if (text.size() > kAddressBytesMax)
    return wrong_address(form, fmt::format("the address has over {} bytes", kAddressBytesMax));
  if (std::ranges::any_of(text, [](unsigned char c) { return c <= ' ' || c > '~'; }))
    return wrong_address(form, "the address has a space or a character that is not ASCII");

  TargetAddress address;
  address.scheme = take_scheme(text);
  address.tls = address.scheme == form.secure;
  const bool bare = address.scheme.empty() && target.kind() == rows::TargetRow::KAFKA;
  if (!address.tls && !bare && address.scheme != form.plain)
    return wrong_address(form, fmt::format("the address begins with {}://, or with {}:// for TLS",
                                           form.plain, form.secure));
  for (;;) {
    const std::string_view server = text.substr(0, text.find_first_of(",/?#"));
    const auto parsed = parse_address(server, address.tls ? form.secure_port : form.plain_port);
    // A password may hold the characters that end a host.
    const bool webhook = parsed && target.kind() == rows::TargetRow::WEBHOOK;
    if ((webhook ? server : text).find('@') != std::string_view::npos)
      return fail(ErrorCode::kInvalid,
                  fmt::format("{}: the address holds a user or a password. Take them out, and give "
                              "them with --user and --password-stdin",
                              form.option));
    if (!parsed || parsed->port == 0) return wrong_address(form, "the host or the port is wrong");
    if (address.servers.empty()) address.authority = server;
    address.servers.push_back(*parsed);
    text.remove_prefix(server.size());
    if (!text.starts_with(',')) break;
    if (!form.several) return wrong_address(form, "it takes one server");
    if (address.servers.size() == kServersMax)
      return wrong_address(form, fmt::format("it takes at most {} servers", kServersMax));
    text.remove_prefix(1);
    if (const auto scheme = take_scheme(text); !scheme.empty() && scheme != address.scheme)
      return wrong_address(form, "all servers need the same scheme");
  }
  TRY(address.path, path_of(target.kind(), text));
  return address;
}

std::string server_list(const TargetAddress& address, const std::string& prefix) {
  std::string list;
  for (const Address& server : address.servers)
    list += (list.empty() ? "" : ",") + prefix + server.str();
  return list;
}

}  // namespace covey
