// Authentication of any request head: method, target and headers are lines of the input. Nobody
// gets in.
//
// sources: base/async/event.cpp
// packages: libsodium libcrypto libxxhash libisal protobuf
// sources: s3gw/auth/authenticate.cpp s3gw/auth/encode.cpp s3gw/auth/query_headers.cpp
// sources: s3gw/auth/sigv2.cpp s3gw/auth/sigv4.cpp s3gw/errors/errors.cpp
// sources: s3gw/auth/checksum_headers.cpp s3gw/http/request.cpp
// sources: store/objects/model/checksum.cpp store/objects/model/digest.cpp
// sources: s3gw/auth/signer.cpp store/iam/*.cpp store/crypt/cluster_sealer.cpp
// sources: store/crypt/sealed_text.cpp store/policy/*.cpp
// sources: proto/iam.proto
#include <sodium.h>

#include <algorithm>

#include "s3gw/auth/auth.h"
#include "s3gw/auth/query_headers.h"
#include "s3gw/auth/sigv4.h"
#include "s3gw/http/header_text.h"
#include "tests/fake/fixed_users.h"
#include "tests/fuzz/input.h"

namespace {
std::string_view line(std::string_view& input) {
  size_t end = input.find('\n');
  std::string_view out = input.substr(0, end);
  input.remove_prefix(end == std::string_view::npos ? input.size() : end + 1);
  return out;
}
}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace covey;
  static const int ready = sodium_init();
  CHECK(ready >= 0);
  static const FixedUsers users = [] {
    FixedUsers one;
    one.add("A", "secret", "id", "name");
    return one;
  }();
  std::string_view input = text_of(data, size);
  (void)parse_query(input);
  if (auto decoded = percent_decode(input)) {
    auto again = percent_decode(aws_uri_encode(*decoded, false));
    CHECK(again && *again == *decoded);
  }
  (void)sigv4::parse_stamp(input), (void)sigv4::stamp_of_http_date(input);
  (void)sigv4::parse_iso8601(input), (void)sigv4::parse_credential(input);
  HttpRequest request;
  request.method = line(input);
  request.target = line(input);
  while (!input.empty()) {
    std::string_view header = line(input);
    size_t colon = header.find(':');
    if (colon == std::string_view::npos) continue;
    request.headers.emplace_back(header.substr(0, colon), header.substr(colon + 1));
  }
  auto params = parse_query(request.target);
  Result<Headers> headers = Headers();
  if (params) headers = headers_in_query(request, *params);
  if (headers)
    for (const auto& [name, value] : *headers)
      CHECK(is_header_name(name) && std::none_of(value.begin(), value.end(), is_control));
  auto who = authenticate(request, users, AuthSettings{}, WallTime{1'795'240'000'000});
  CHECK(!who || who->identity.anonymous);
  return 0;
}
