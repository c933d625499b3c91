#include "s3gw/auth/checksum_headers.h"

#include <algorithm>

#include "base/core/text.h"
#include "s3gw/errors/errors.h"

namespace covey {
namespace {

constexpr std::string_view kPrefix = "x-amz-checksum-";

std::unexpected<Error> invalid_checksum(std::string message) {
  return s3_error(S3Code::kInvalidRequest, std::move(message));
}

std::unexpected<Error> more_than_one() {
  return invalid_checksum(
      "Expecting a single x-amz-checksum- header. Multiple checksum Types are not allowed.");
}

// Values are not looked at yet: AWS refuses two headers before a malformed one.
Result<SentChecksum> find_header(const HttpRequest& request) {
  SentChecksum sent;
  for (const auto& [name, value] : request.headers) {
    if (!name.starts_with(kPrefix)) continue;
    std::string_view what = std::string_view(name).substr(kPrefix.size());
    if (what == "type" || what == "algorithm" || what == "mode") continue;
    const ChecksumAlgorithm* algorithm = algorithm_of_header(name);
    if (!algorithm)
      return invalid_checksum(
          "The algorithm type you specified in x-amz-checksum- header is invalid.");
    if (sent.algorithm && (sent.algorithm != algorithm || sent.value != value))
      return more_than_one();
    sent = {algorithm, value};
  }
  return sent;
}

std::unexpected<Error> bad_value(const SentChecksum& sent) {
  return invalid_checksum("Value for " + std::string(sent.algorithm->header) +
                          " header is invalid.");
}

}  // namespace

const ChecksumAlgorithm* algorithm_of_header(std::string_view name) {
  auto found = std::find_if(std::begin(kChecksumAlgorithms), std::end(kChecksumAlgorithms),
                            [&](const ChecksumAlgorithm& a) { return a.header == name; });
  return found == std::end(kChecksumAlgorithms) ? nullptr : found;
}

Result<SentChecksum> read_body_checksum(const HttpRequest& request) {
  TRY(SentChecksum sent, find_header(request));
  auto trailer = request.header("x-amz-trailer");
  if (!trailer) {
    if (sent.algorithm && !base64_decode(sent.value, sent.algorithm->bytes)) return bad_value(sent);
    return sent;
  }
  if (sent.algorithm) return more_than_one();
  sent.algorithm = algorithm_of_header(lower(*trailer));
  if (!sent.algorithm)
    return invalid_checksum("The value specified in the x-amz-trailer header is not supported");
  return sent;
}

Result<SentChecksum> read_object_checksum(const HttpRequest& request) {
  TRY(SentChecksum sent, find_header(request));
  if (!sent.algorithm) return sent;
  // Of an object in parts, what can be no checksum is one that does not match.
  auto wrong = [] { return s3_error(S3Code::kBadDigest); };
  std::string_view value = sent.value;
  size_t dash = value.find('-');
  if (sent.algorithm->composite && dash != std::string_view::npos) {
    std::string_view count = value.substr(dash + 1);
    bool number = !count.empty() && count.find_first_not_of("0123456789") == std::string_view::npos;
    if (!number) return wrong();
    value = value.substr(0, dash);
  }
  if (!base64_decode(value, sent.algorithm->bytes)) return wrong();
  return sent;
}

Result<const ChecksumAlgorithm*> read_checksum_algorithm(std::string_view name) {
  if (const ChecksumAlgorithm* known = find_checksum_algorithm(upper(name))) return known;
  std::string all;
  for (const ChecksumAlgorithm& algorithm : kChecksumAlgorithms)
    all.append(all.empty() ? "" : ", ").append(algorithm.name);
  return invalid_checksum(
      "Checksum algorithm provided is unsupported. Please try again with any of the valid types: "
      "[" +
      all + "]");
}

}  // namespace covey
