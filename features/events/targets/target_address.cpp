#include "features/events/targets/target_address.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/os/address.h"
#include "features/events/targets/kind.h"

namespace covey {
namespace {

constexpr size_t kAddressBytesMax = 2048;
constexpr size_t kServersMax = 16;

std::unexpected<Error> wrong_address(const TargetKind& kind, std::string_view why) {
  return fail(ErrorCode::kInvalid,
              fmt::format("{}: {}. Example: {}", kind.option, why, kind.address.example));
}

// Removes "scheme://" from the front of `text`. Empty: there is none.
std::string_view take_scheme(std::string_view& text) {
  const size_t end = text.find("://");
  if (end == std::string_view::npos || text.find_first_of(",/") < end) return {};
  const std::string_view scheme = text.substr(0, end);
  text.remove_prefix(end + 3);
  return scheme;
}

Result<std::string> path_of(const TargetKind& kind, std::string_view rest) {
  if (kind.address.is_url) {
    if (rest.find('#') != std::string_view::npos)
      return wrong_address(
          kind, "the URL must not contain a '#' fragment, which is never sent to the server");
    return (rest.starts_with('/') ? "" : "/") + std::string(rest);
  }
  if (rest.find_first_of("?#") != std::string_view::npos)
    return wrong_address(kind, "the address must not contain '?' or '#'");
  if (rest.starts_with('/')) rest.remove_prefix(1);
  if (kind.address.parse_path) {
    const auto path = kind.address.parse_path(rest);
    return path ? path : wrong_address(kind, path.error().message);
  }
  if (!rest.empty())
    return wrong_address(kind,
                         "the address must not contain a path; use --topic to specify the topic");
  return std::string();
}

}  // namespace

Result<TargetAddress> parse_target_address(const rows::TargetRow& target) {
  const TargetKind* known = find_kind(target.kind());
  if (!known || !known->dial)
    return fail(ErrorCode::kNotImplemented,
                "this node's release does not support this kind of target");
  const TargetKind& kind = *known;
  const AddressForm& form = kind.address;
  std::string_view text = target.address();
  if (text.empty()) return wrong_address(kind, "the address is missing");
  if (text.size() > kAddressBytesMax)
    return wrong_address(kind,
                         fmt::format("the address is longer than {} bytes", kAddressBytesMax));
  if (std::ranges::any_of(text, [](unsigned char c) { return c <= ' ' || c > '~'; }))
    return wrong_address(kind, "the address contains a space or a non-ASCII character");

  TargetAddress address;
  address.scheme = take_scheme(text);
  address.tls = address.scheme == form.secure.name;
  const bool bare = address.scheme.empty() && form.scheme_optional;
  if (!address.tls && !bare && address.scheme != form.plain.name)
    return wrong_address(kind, fmt::format("the address must begin with {}://, or {}:// for TLS",
                                           form.plain.name, form.secure.name));
  for (;;) {
    const std::string_view server = text.substr(0, text.find_first_of(",/?#"));
    const auto parsed = parse_address(server, address.tls ? form.secure.port : form.plain.port);
    // A password may hold the characters that end a host.
    if ((parsed && form.is_url ? server : text).find('@') != std::string_view::npos)
      return fail(ErrorCode::kInvalid,
                  fmt::format("{}: the address must not contain a user name or password; use "
                              "--user and --password-stdin instead",
                              kind.option));
    if (!parsed || parsed->port == 0) return wrong_address(kind, "invalid host or port");
    if (address.servers.empty()) address.authority = server;
    address.servers.push_back(*parsed);
    text.remove_prefix(server.size());
    if (!text.starts_with(',')) break;
    if (!form.several_servers) return wrong_address(kind, "only one server is allowed");
    if (address.servers.size() == kServersMax)
      return wrong_address(kind, fmt::format("at most {} servers are allowed", kServersMax));
    text.remove_prefix(1);
    if (const auto scheme = take_scheme(text); !scheme.empty() && scheme != address.scheme)
      return wrong_address(kind, "all servers must use the same scheme");
  }
  TRY(address.path, path_of(kind, text));
  return address;
}

std::string server_list(const TargetAddress& address, const std::string& prefix) {
  std::string list;
  for (const Address& server : address.servers)
    list += (list.empty() ? "" : ",") + prefix + server.str();
  return list;
}

}  // namespace covey
