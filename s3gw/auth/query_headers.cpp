#include "s3gw/auth/query_headers.h"

#include <algorithm>

#include "s3gw/auth/checksum_headers.h"
#include "s3gw/errors/errors.h"
#include "s3gw/http/header_text.h"

namespace covey {
namespace {

// The signature, and what says how a client made its checksum: the checksum itself says enough.
constexpr std::string_view kNoHeaders[] = {"x-amz-algorithm",      "x-amz-credential",
                                           "x-amz-date",           "x-amz-expires",
                                           "x-amz-signature",      "x-amz-signedheaders",
                                           "x-amz-security-token", "x-amz-sdk-checksum-algorithm"};

// SDKs that presign an upload do not have its body yet and sign the checksum of an empty one along.
// It says nothing about the body that comes.
bool is_checksum_of_nothing(std::string_view name, std::string_view value) {
  const ChecksumAlgorithm* algorithm = algorithm_of_header(name);
  return algorithm && base64_encode(digest(algorithm->digest, "")) == value;
}

}  // namespace

Status check_as_header(std::string_view name, std::string_view value) {
  bool good = is_header_name(name) && std::none_of(value.begin(), value.end(), is_control);
  if (good) return {};
  return s3_error(S3Code::kInvalidArgument,
                  std::string(name) + " contains characters that are not allowed in a header.");
}

Result<Headers> headers_in_query(const HttpRequest& request, const QueryParams& params) {
  Headers found;
  bool has_body = request.chunked || request.content_length > 0;
  for (const auto& [key, value] : params) {
    std::string name = lower(key);
    if (!name.starts_with("x-amz-") ||
        std::find(std::begin(kNoHeaders), std::end(kNoHeaders), name) != std::end(kNoHeaders))
      continue;
    TRY_STATUS(check_as_header(name, value));
    if (auto sent = request.joined(name)) {
      if (*sent == value) continue;
      return s3_error(
          S3Code::kInvalidRequest,
          "The header " + name + " conflicts with the query parameter of the same name.");
    }
    if (has_body && is_checksum_of_nothing(name, value)) continue;
    found.emplace_back(std::move(name), value);
  }
  return found;
}

}  // namespace covey
