#include "remote/s3_signing.h"

#include <fmt/format.h>

#include <algorithm>
#include <ctime>

#include "s3gw/auth/auth.h"
#include "s3gw/auth/sigv4.h"
#include "s3gw/http/header_text.h"

namespace covey {
namespace {

constexpr std::string_view kChunkSignatureField = ";chunk-signature=";

std::string signing_stamp(WallTime now) {
  const time_t seconds = now.ms / 1000;
  tm utc{};
  gmtime_r(&seconds, &utc);
  char text[32];
  return {text, std::strftime(text, sizeof text, "%Y%m%dT%H%M%SZ", &utc)};
}

uint64_t framed_chunk_bytes(uint64_t data) {
  return fmt::formatted_size("{:x}", data) + kChunkSignatureField.size() + 64 + 2 + data + 2;
}

uint64_t framed_body_bytes(uint64_t data) {
  const uint64_t rest = data % kSignedChunkBytes;
  return data / kSignedChunkBytes * framed_chunk_bytes(kSignedChunkBytes) +
         (rest > 0 ? framed_chunk_bytes(rest) : 0) + framed_chunk_bytes(0);
}

// The length of the space beyond ASCII that `text` begins with; 0: there is none.
size_t wide_space_bytes(std::string_view text) {
  for (const std::string_view space :
       {"\u0085", "\u00a0", "\u1680", "\u2028", "\u2029", "\u202f", "\u205f", "\u3000"})
    if (text.starts_with(space)) return space.size();
  const std::string_view first = text.substr(0, 3);
  return first.size() == 3 && first >= "\u2000" && first <= "\u200a" ? 3 : 0;
}

// Without white space at its ends, and with one space for each run of it inside.
std::string value_as_signed(std::string_view value, bool folds_wide_spaces) {
  std::string out;
  for (bool gap = false; !value.empty();) {
    const size_t wide = folds_wide_spaces ? wide_space_bytes(value) : 0;
    const bool space = wide > 0 || value[0] == ' ' || value[0] == '\t';
    if (!space && gap && !out.empty()) out += ' ';
    if (!space) out += value[0];
    gap = space;
    value.remove_prefix(std::max<size_t>(wide, 1));
  }
  return out;
}

std::string query_as_signed(S3Fields query) {
  for (auto& [name, value] : query) {
    name = aws_uri_encode(name, false);
    value = aws_uri_encode(value, false);
  }
  std::ranges::sort(query);
  std::string out;
  for (const auto& [name, value] : query) out += (out.empty() ? "" : "&") + name + "=" + value;
  return out;
}

std::string path_of_call(const S3Call& call, bool bucket_in_path) {
  const std::string key = aws_uri_encode(call.key, true);
  if (!bucket_in_path || call.bucket.empty()) return "/" + key;
  return "/" + aws_uri_encode(call.bucket, false) + (key.empty() ? "" : "/") + key;
}

}  // namespace

bool has_wide_space(std::string_view value) {
  return value_as_signed(value, true) != value_as_signed(value, false);
}

RequestSigner::RequestSigner(const S3Remote& remote, WallTime now)
    : access_key_(remote.access_key),
      session_token_(remote.session_token),
      stamp_(signing_stamp(now)) {
  const std::string day = stamp_.substr(0, 8);
  const std::string region = remote.region.empty() ? "us-east-1" : remote.region;
  scope_ = fmt::format("{}/{}/s3/aws4_request", day, region);
  key_ = sigv4::signing_key(remote.access_key, remote.secret_key, day, region);
}

Result<HttpCall> RequestSigner::head(const S3Call& call, std::string_view host,
                                     bool bucket_in_path) {
  if (std::ranges::any_of(access_key_ + scope_, is_control))
    return fail(ErrorCode::kInvalid, "the access key or region contains a control character");
  S3Fields headers = call.headers;
  std::string payload = call.stream_sha256;
  if (payload.empty() && !call.stream) payload = sigv4::sha256_hex(call.body.view());
  uint64_t length = call.stream ? call.stream_bytes : 0;
  if (payload.empty()) {
    payload = "STREAMING-AWS4-HMAC-SHA256-PAYLOAD";
    headers.emplace_back("x-amz-decoded-content-length", std::to_string(length));
    length = framed_body_bytes(length);
  }
  headers.emplace_back("host", host);
  headers.emplace_back("x-amz-content-sha256", payload);
  headers.emplace_back("x-amz-date", stamp_);
  if (!session_token_.empty()) headers.emplace_back("x-amz-security-token", session_token_);
  std::ranges::sort(headers);

  const std::string path = path_of_call(call, bucket_in_path), query = query_as_signed(call.query);
  std::string lines, names;
  for (const auto& [name, value] : headers) {
    if (!is_header_name(name) || std::ranges::any_of(value, is_control))
      return fail(ErrorCode::kInvalid, "a header contains a character that is not allowed in HTTP");
    if (name == "accept-encoding") continue;  // proxies rewrite it, Cloudflare's among them
    lines += fmt::format("{}:{}\n", name, value_as_signed(value, call.folds_wide_spaces));
    names += (names.empty() ? "" : ";") + name;
  }
  signature_ =
      sign(fmt::format("{}\n{}\n{}\n{}\n{}\n{}", call.method, path, query, lines, names, payload));
  headers.emplace_back("authorization",
                       fmt::format("{} Credential={}/{}, SignedHeaders={}, Signature={}",
                                   sigv4::kAlgorithm, access_key_, scope_, names, signature_));
  return HttpCall{.method = call.method,
                  .target = query.empty() ? path : path + "?" + query,
                  .headers = std::move(headers),
                  .body = call.body,
                  .stream_bytes = length};
}

std::string RequestSigner::presigned_target(S3Call call, std::string_view host, int valid_s) const {
  call.query.emplace_back("X-Amz-Algorithm", sigv4::kAlgorithm);
  call.query.emplace_back("X-Amz-Credential", access_key_ + "/" + scope_);
  call.query.emplace_back("X-Amz-Date", stamp_);
  call.query.emplace_back("X-Amz-Expires", std::to_string(valid_s));
  call.query.emplace_back("X-Amz-SignedHeaders", "host");
  const std::string path = path_of_call(call, true), query = query_as_signed(call.query);
  return path + "?" + query + "&X-Amz-Signature=" +
         sign(fmt::format("{}\n{}\n{}\nhost:{}\n\nhost\nUNSIGNED-PAYLOAD", call.method, path, query,
                          host));
}

std::string RequestSigner::sign(const std::string& canonical_request) const {
  return sigv4::hmac_hex(key_, fmt::format("{}\n{}\n{}\n{}", sigv4::kAlgorithm, stamp_, scope_,
                                           sigv4::sha256_hex(canonical_request)));
}

void RequestSigner::append_chunk(std::string& out, std::string_view data) {
  signature_ = sigv4::hmac_hex(
      key_, fmt::format("{}-PAYLOAD\n{}\n{}\n{}\n{}\n{}", sigv4::kAlgorithm, stamp_, scope_,
                        signature_, sigv4::kEmptySha256, sigv4::sha256_hex(data)));
  out += fmt::format("{:x}{}{}\r\n", data.size(), kChunkSignatureField, signature_);
  out.append(data).append("\r\n");
}

}  // namespace covey
