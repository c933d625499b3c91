#include "remote/s3_address.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/os/address.h"

namespace covey {
namespace {

constexpr size_t kS3AddressBytesMax = 300;

std::unexpected<Error> wrong_s3_address(std::string_view why) {
  return fail(ErrorCode::kInvalid,
              fmt::format("{}; expected an address such as https://host:3900", why));
}

}  // namespace

std::string S3Address::authority() const {
  const std::string whole = server.str();
  return server.port == (tls ? 443 : 80) ? whole.substr(0, whole.rfind(':')) : whole;
}

Result<S3Address> S3Address::of_bucket(std::string_view bucket) const {
  if (to_sockaddr(server))
    return fail(ErrorCode::kInvalid, "--virtual-hosts requires an address with a host name");
  if (bucket.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-") != bucket.npos)
    return fail(ErrorCode::kInvalid,
                "the bucket name cannot be used in a host name; omit --virtual-hosts");
  return S3Address{tls, {fmt::format("{}.{}", bucket, server.host), server.port}};
}

Result<S3Address> parse_s3_address(std::string_view text) {
  if (text.size() > kS3AddressBytesMax) return wrong_s3_address("the address is too long");
  if (std::ranges::any_of(text, [](unsigned char c) { return c <= ' ' || c > '~'; }))
    return wrong_s3_address("the address contains a space or a non-ASCII character");
  const bool tls = text.starts_with("https://");
  if (!tls && !text.starts_with("http://"))
    return wrong_s3_address("the address must begin with http:// or https://");
  text.remove_prefix(text.find("//") + 2);
  if (text.find('@') != text.npos)
    return wrong_s3_address("the address must not contain a user name or password");
  if (text.ends_with('/')) text.remove_suffix(1);
  if (text.find_first_of("/?#") != text.npos)
    return wrong_s3_address("the address must not contain a path");
  const auto server = parse_address(text, tls ? 443 : 80);
  if (!server || server->port == 0) return wrong_s3_address("invalid host or port");
  return S3Address{tls, *server};
}

}  // namespace covey
