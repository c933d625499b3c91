// authenticate(): the signature of a request's head, in the Authorization header or in the query.
#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <utility>

#include "base/core/limits.h"
#include "s3gw/auth/auth.h"
#include "s3gw/auth/query_headers.h"
#include "s3gw/auth/sigv2.h"
#include "s3gw/auth/sigv4.h"
#include "s3gw/errors/errors.h"

namespace covey {
namespace {

constexpr int64_t kSkewMsMax = 15 * 60 * 1000;
constexpr int64_t kExpiresSecondsMax = 7 * 24 * 3600;

std::unexpected<Error> wrong_signature() {
  return s3_error(S3Code::kSignatureDoesNotMatch,
                  "The request signature we calculated does not match the signature you provided. "
                  "Check your key and "
                  "signing method.");
}

// What either form of a signature says. The views point into the request or its parameters.
struct Claim {
  sigv4::Credential credential;
  std::vector<std::string_view> signed_headers;
  std::string_view signature;
  std::string stamp;
  bool presigned = false;
};

S3Code malformed_code(const Claim& claim) {
  return claim.presigned ? S3Code::kAuthorizationQueryParametersError
                         : S3Code::kAuthorizationHeaderMalformed;
}

std::vector<std::string_view> split(std::string_view text, char separator) {
  constexpr size_t kUsualParts = 12;
  std::vector<std::string_view> parts;
  parts.reserve(kUsualParts);
  while (true) {
    size_t end = text.find(separator);
    parts.emplace_back(text.substr(0, end));
    if (end == std::string_view::npos) return parts;
    text.remove_prefix(end + 1);
  }
}

void append_trimmed(std::string& out, std::string_view value) {
  // Nearly always. find_first_of would look at each byte by itself.
  if (value.find(' ') == value.npos && value.find('\t') == value.npos) {
    out.append(value);
    return;
  }
  bool space = false;
  for (char c : trim(value)) {
    const bool after_space = std::exchange(space, c == ' ' || c == '\t');
    if (!space || !after_space) out.push_back(space ? ' ' : c);
  }
}

// In which order the values of a repeated parameter are signed. AWS sorts them. minio-go signs them
// as it sends them, which shows when `mc watch` asks for several events.
enum class RepeatedValues { kSorted, kAsSent };

std::string canonical_query(const QueryParams& params, RepeatedValues repeated) {
  std::vector<std::pair<std::string, std::string>> encoded;
  for (const auto& [name, value] : params) {
    if (name == "X-Amz-Signature") continue;
    encoded.emplace_back(aws_uri_encode(name, false), aws_uri_encode(value, false));
  }
  if (repeated == RepeatedValues::kSorted)
    std::sort(encoded.begin(), encoded.end());
  else
    std::stable_sort(encoded.begin(), encoded.end(),
                     [](const auto& a, const auto& b) { return a.first < b.first; });
  std::string text;
  for (const auto& [name, value] : encoded) {
    if (!text.empty()) text.push_back('&');
    text.append(name).append("=").append(value);
  }
  return text;
}

// `host`: stands for the Host header's value; empty: as it was sent.
Result<std::string> canonical_request(const HttpRequest& request, const Claim& claim,
                                      std::string_view query, std::string_view payload,
                                      std::string_view host) {
  std::string_view path = std::string_view(request.target).substr(0, request.target.find('?'));
  TRY(std::string decoded, percent_decode(path));
  std::string text;
  text.reserve(kKiB);
  text.append(request.method).append("\n").append(aws_uri_encode(decoded, true)).append("\n");
  text.append(query).append("\n");
  for (const std::string_view name : claim.signed_headers) {
    text.append(name).append(":");
    bool first = true;
    for (const auto& [key, value] : request.headers) {
      if (key != name) continue;
      if (!first) text.push_back(',');
      first = false;
      append_trimmed(text, name == "host" && !host.empty() ? host : value);
    }
    // A proxy such as nginx consumes these two headers. Each has only one possible value.
    if (first && name == "expect") text.append("100-continue");
    if (first && name == "transfer-encoding") text.append("chunked");
    text.push_back('\n');
  }
  char before = '\n';
  for (const std::string_view name : claim.signed_headers)
    (text += std::exchange(before, ';')) += name;
  text.append("\n").append(payload);
  return text;
}

// Every x-amz-* header must be covered, or somebody on the way could add one.
Status check_signed_headers(const HttpRequest& request, const Claim& claim) {
  std::vector<std::string_view> covered = claim.signed_headers;
  std::ranges::sort(covered);
  // Else one long header, named a thousand times, would make a canonical request of any size.
  if (std::ranges::adjacent_find(covered) != covered.end() || covered.size() > kHttpHeadersMax) {
    return s3_error(malformed_code(claim),
                    "SignedHeaders must list each signed header exactly once");
  }
  if (!std::ranges::binary_search(covered, std::string_view("host")))
    return s3_error(S3Code::kAccessDenied, "The host header must be signed");
  for (const auto& [name, value] : request.headers) {
    bool sensitive =
        name.starts_with("x-amz-") && !(claim.presigned && name == "x-amz-content-sha256");
    if (sensitive && !std::ranges::binary_search(covered, std::string_view(name))) {
      return s3_error(S3Code::kAccessDenied,
                      "There were headers present in the request which were not signed: " + name);
    }
  }
  return {};
}

Status check_scope(const Claim& claim, const Users& users, const AuthSettings& settings) {
  const char* lead = claim.presigned ? "Error parsing the X-Amz-Credential parameter; "
                                     : "The authorization header is malformed; ";
  const sigv4::Credential& given = claim.credential;
  auto malformed = [&](std::string what) { return s3_error(malformed_code(claim), lead + what); };
  const bool s3 = settings.service == "s3";
  // IAM has no region, and clients of STS sign for the one of whatever they are set to.
  if (s3 && !sigv4::takes_region(given, users, settings.region)) {
    return malformed("the region '" + given.region + "' is wrong; expecting '" + settings.region +
                     "'");
  }
  if (given.service != settings.service)
    return malformed("incorrect service \"" + given.service + "\". This endpoint belongs to \"" +
                     settings.service + "\".");
  if (given.terminator != "aws4_request") {
    return malformed("incorrect terminal \"" + given.terminator +
                     "\". This endpoint uses \"aws4_request\".");
  }
  if (given.day != claim.stamp.substr(0, 8)) {
    return malformed("Invalid credential date \"" + given.day +
                     "\". This date is not the same as X-Amz-Date: \"" + claim.stamp.substr(0, 8) +
                     "\".");
  }
  return {};
}

Result<Claim> header_claim(const HttpRequest& request, std::string_view authorization) {
  auto malformed = [](std::string what) {
    return s3_error(S3Code::kAuthorizationHeaderMalformed,
                    "The authorization header is malformed; " + what);
  };
  if (authorization.compare(0, sigv4::kAlgorithm.size(), sigv4::kAlgorithm) != 0) {
    if (authorization.compare(0, 4, "AWS ") == 0) {
      return s3_error(S3Code::kInvalidRequest,
                      "The authorization mechanism you have provided is not supported. Please use "
                      "AWS4-HMAC-SHA256.");
    }
    return s3_error(S3Code::kInvalidArgument, "Unsupported Authorization Type");
  }
  Claim claim;
  std::string_view rest = authorization.substr(sigv4::kAlgorithm.size());
  for (const std::string_view field : split(rest, ',')) {
    const std::string_view text = trim(field);
    size_t equals = text.find('=');
    if (equals == std::string::npos) return malformed("a component is missing '='.");
    const std::string_view name = text.substr(0, equals), value = text.substr(equals + 1);
    if (name == "Credential") {
      auto credential = sigv4::parse_credential(value);
      if (!credential) {
        return malformed(
            "the Credential is mal-formed; expecting "
            "\"<YOUR-AKID>/YYYYMMDD/REGION/SERVICE/aws4_request\".");
      }
      claim.credential = std::move(*credential);
    } else if (name == "SignedHeaders") {
      claim.signed_headers = split(value, ';');
    } else if (name == "Signature") {
      claim.signature = value;
    }
  }
  if (claim.credential.access_key.empty()) return malformed("missing Credential.");
  if (claim.signed_headers.empty()) return malformed("missing SignedHeaders.");
  if (claim.signature.empty()) return malformed("missing Signature.");
  auto stamp = request.header("x-amz-date");
  if (stamp) {
    claim.stamp = std::string(*stamp);
  } else if (auto date = request.header("date")) {
    claim.stamp = sigv4::stamp_of_http_date(*date).value_or(std::string(*date));
  }
  if (!sigv4::parse_stamp(claim.stamp)) {
    return s3_error(S3Code::kAccessDenied,
                    "AWS authentication requires a valid Date or x-amz-date header");
  }
  return claim;
}

Result<Claim> query_claim(const QueryParams& params, WallTime now) {
  auto bad = [](std::string what) {
    return s3_error(S3Code::kAuthorizationQueryParametersError, std::move(what));
  };
  for (const char* name : {"X-Amz-Algorithm", "X-Amz-Credential", "X-Amz-Signature", "X-Amz-Date",
                           "X-Amz-SignedHeaders", "X-Amz-Expires"}) {
    if (!find_param(params, name)) {
      return bad(
          "Query-string authentication version 4 requires the X-Amz-Algorithm, X-Amz-Credential, "
          "X-Amz-Signature, "
          "X-Amz-Date, X-Amz-SignedHeaders, and X-Amz-Expires parameters.");
    }
  }
  if (*find_param(params, "X-Amz-Algorithm") != sigv4::kAlgorithm) {
    return bad("X-Amz-Algorithm only supports \"AWS4-HMAC-SHA256\"");
  }
  Claim claim;
  claim.presigned = true;
  auto credential = sigv4::parse_credential(*find_param(params, "X-Amz-Credential"));
  if (!credential) {
    return bad(
        "Error parsing the X-Amz-Credential parameter; the Credential is mal-formed; expecting "
        "\"<YOUR-AKID>/YYYYMMDD/REGION/SERVICE/aws4_request\".");
  }
  claim.credential = *credential;
  claim.signed_headers = split(*find_param(params, "X-Amz-SignedHeaders"), ';');
  claim.signature = *find_param(params, "X-Amz-Signature");
  claim.stamp = *find_param(params, "X-Amz-Date");
  auto made = sigv4::parse_stamp(claim.stamp);
  if (!made) return bad("X-Amz-Date must be in the ISO8601 Long Format \"yyyyMMdd'T'HHmmss'Z'\"");
  const std::string& text = *find_param(params, "X-Amz-Expires");
  char* end = nullptr;
  long long expires = std::strtoll(text.c_str(), &end, 10);
  if (text.empty() || *end != '\0') return bad("X-Amz-Expires should be a number");
  // A period that no URL may have: it is malformed, and in any case no authorization.
  if (expires < 1)
    return s3_error(S3Code::kAccessDenied, "X-Amz-Expires must be at least 1 second");
  if (expires > kExpiresSecondsMax) {
    return s3_error(
        S3Code::kAccessDenied,
        "X-Amz-Expires must be less than a week (in seconds); that is, the given X-Amz-Expires "
        "must be less than "
        "604800 seconds");
  }
  if (made->ms > now.ms + kSkewMsMax)
    return s3_error(S3Code::kAccessDenied, "Request is not yet valid");
  if (now.ms > made->ms + expires * 1000)
    return s3_error(S3Code::kAccessDenied, "Request has expired");
  return claim;
}

bool is_hex64(std::string_view text) {
  return text.size() == 64 && std::all_of(text.begin(), text.end(), [](char c) {
           return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f') || (c >= 'A' && c <= 'F');
         });
}

Status read_payload_mode(std::string_view given, Authenticated& out) {
  if (given == "UNSIGNED-PAYLOAD") {
    out.payload = Payload::kUnsigned;
  } else if (given == "STREAMING-AWS4-HMAC-SHA256-PAYLOAD") {
    out.payload = Payload::kStreaming;
  } else if (given == "STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER") {
    out.payload = Payload::kStreamingTrailer;
  } else if (given == "STREAMING-UNSIGNED-PAYLOAD-TRAILER") {
    out.payload = Payload::kUnsignedTrailer;
  } else if (is_hex64(given)) {
    out.payload = Payload::kSigned;
    out.payload_sha256 = std::string(given);
    std::transform(out.payload_sha256.begin(), out.payload_sha256.end(), out.payload_sha256.begin(),
                   [](char c) { return c >= 'A' && c <= 'F' ? static_cast<char>(c + 32) : c; });
  } else if (given.compare(0, 10, "STREAMING-") == 0) {
    return s3_error(S3Code::kNotImplemented, "This payload signing method is not supported.");
  } else {
    return s3_error(
        S3Code::kInvalidArgument,
        "x-amz-content-sha256 must be UNSIGNED-PAYLOAD, STREAMING-UNSIGNED-PAYLOAD-TRAILER, "
        "STREAMING-AWS4-HMAC-SHA256-PAYLOAD, STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER or a valid "
        "sha256 value.");
  }
  return {};
}

// The hash of the body that was signed along, or the word that stands for it.
std::string_view signed_payload(const HttpRequest& request, const Claim& claim,
                                const QueryParams& params) {
  if (claim.presigned)
    for (const char* name : {"X-Amz-Content-Sha256", "x-amz-content-sha256"})
      if (const std::string* value = find_param(params, name)) return *value;
  return request.header("x-amz-content-sha256").value_or("UNSIGNED-PAYLOAD");
}

// Of a session. Both forms of a signature cover it.
std::string token_of(const HttpRequest& request, const QueryParams& params) {
  if (const std::string* token = find_param(params, "X-Amz-Security-Token")) return *token;
  return std::string(request.header("x-amz-security-token").value_or(""));
}

// What a client may have signed that sends this Host header: some add the port that their scheme
// implies to the one and not to the other. (Behind a proxy the scheme here is not the client's.)
std::vector<std::string> other_hosts(std::string_view host) {
  for (std::string_view port : {":80", ":443"})
    if (host.ends_with(port)) return {std::string(host.substr(0, host.size() - port.size()))};
  bool has_port = host.find(':', host.ends_with(']') ? host.size() : 0) != std::string_view::npos;
  if (host.empty() || has_port) return {};
  return {std::string(host) + ":80", std::string(host) + ":443"};
}

// Compares the signature with the one made here, which becomes out.seed_signature.
// REQUIRES: out.scope, date and signing_key are set.
Status check_signature(const HttpRequest& request, const Claim& claim, const QueryParams& params,
                       std::string_view payload, Authenticated& out) {
  auto signs = [&](std::string_view digest) {
    const std::string to_sign =
        concat({sigv4::kAlgorithm, "\n", out.date, "\n", out.scope, "\n", digest});
    out.seed_signature = sigv4::hmac_hex(out.signing_key, to_sign);
    return sigv4::equal(out.seed_signature, claim.signature);
  };
  auto matches = [&](std::string_view query, std::string_view host) -> Result<bool> {
    TRY(std::string canonical, canonical_request(request, claim, query, payload, host));
    return signs(sigv4::sha256_hex(canonical));
  };
  // The digest covers the payload that the header names. Other services hash their body instead.
  const bool prepared =
      !request.signed_digest.empty() && request.header("x-amz-content-sha256") == payload;
  if (prepared && signs(request.signed_digest)) return {};
  const std::string sorted = canonical_query(params, RepeatedValues::kSorted);
  TRY(bool good, matches(sorted, {}));
  if (good) return {};
  const std::string as_sent = canonical_query(params, RepeatedValues::kAsSent);
  if (as_sent != sorted) {
    TRY(good, matches(as_sent, {}));
    if (good) return {};
  }
  for (const std::string& host : other_hosts(request.header("host").value_or(""))) {
    TRY(good, matches(sorted, host));
    if (good) return {};
  }
  return wrong_signature();
}

// Chunks are signed under a key of Version 4, which this sender has not shown to know.
Result<Authenticated> without_signed_chunks(Authenticated who) {
  bool signed_chunks =
      who.payload == Payload::kStreaming || who.payload == Payload::kStreamingTrailer;
  if (signed_chunks) return s3_error(S3Code::kAccessDenied, "Access Denied");
  return who;
}

// What stands between `before` and the next of `ends`.
std::string_view value_behind(std::string_view text, std::string_view before,
                              std::string_view ends) {
  size_t at = text.find(before);
  if (at == std::string_view::npos) return {};
  text.remove_prefix(at + before.size());
  return text.substr(0, text.find_first_of(ends));
}

}  // namespace

std::string named_access_key(const HttpRequest& request) {
  std::string_view target = request.target;
  std::string_view query = target.substr(std::min(target.find('?'), target.size()));
  std::string_view name =
      value_behind(request.header("authorization").value_or(""), "Credential=", "/, ");
  if (name.empty()) name = value_behind(query, "X-Amz-Credential=", "/%&");
  if (name.empty()) name = value_behind(query, "AWSAccessKeyId=", "&");
  return std::string(name);
}

void prepare_signature(HttpRequest& request) {
  const auto authorization = request.header("authorization");
  const auto payload = request.header("x-amz-content-sha256");
  if (!authorization || !payload) return;
  const size_t mark = request.target.find('?');
  Result<QueryParams> params;
  if (mark != std::string::npos) params = parse_query(request.target.substr(mark + 1));
  const Result<Claim> claim = header_claim(request, *authorization);
  if (!params || !claim || !check_signed_headers(request, *claim)) return;
  const std::string query = canonical_query(*params, RepeatedValues::kSorted);
  if (auto canonical = canonical_request(request, *claim, query, *payload, {}))
    request.signed_digest = sigv4::sha256_hex(*canonical);
}

Result<Authenticated> authenticate(const HttpRequest& request, const Users& users,
                                   const AuthSettings& settings, WallTime now) {
  size_t mark = request.target.find('?');
  QueryParams params;
  if (mark != std::string::npos) {
    TRY(params, parse_query(std::string_view(request.target).substr(mark + 1)));
  }
  auto authorization = request.header("authorization");
  auto content_sha256 = request.header("x-amz-content-sha256");
  bool in_query = find_param(params, "X-Amz-Algorithm") || find_param(params, "X-Amz-Signature") ||
                  find_param(params, "X-Amz-Credential");
  bool old_query = sigv2::claimed(params);
  if (authorization ? in_query || old_query : in_query && old_query) {
    return s3_error(S3Code::kInvalidArgument,
                    "Only one auth mechanism allowed; only the X-Amz-Algorithm query parameter, "
                    "Signature query string "
                    "parameter or the Authorization header should be specified");
  }
  Authenticated out;
  if (old_query) {
    TRY(out, sigv2::authenticate(request, params, users, settings, now));
    if (content_sha256) {
      TRY_STATUS(read_payload_mode(*content_sha256, out));
    }
    return without_signed_chunks(std::move(out));
  }
  if (!authorization && !in_query) {
    if (content_sha256) {
      TRY_STATUS(read_payload_mode(*content_sha256, out));
    }
    return without_signed_chunks(std::move(out));
  }
  TRY(const Claim& claim,
      authorization ? header_claim(request, *authorization) : query_claim(params, now));
  TRY_STATUS(check_scope(claim, users, settings));
  if (!claim.presigned) {
    int64_t skew = sigv4::parse_stamp(claim.stamp)->ms - now.ms;
    if (skew > kSkewMsMax || skew < -kSkewMsMax) {
      return s3_error(S3Code::kRequestTimeTooSkewed,
                      "The difference between the request time and the current time is too large.");
    }
    if (!content_sha256 && settings.service == "s3") {
      return s3_error(S3Code::kInvalidRequest,
                      "Missing required header for this request: x-amz-content-sha256");
    }
  }
  const std::string_view payload =
      settings.service == "s3" ? signed_payload(request, claim, params) : settings.body_sha256;
  TRY_STATUS(read_payload_mode(payload, out));
  const std::string& access_key = claim.credential.access_key;
  TRY(auto&& signer, find_signer(access_key, token_of(request, params), users, settings, now));
  TRY_STATUS(check_signed_headers(request, claim));
  out.scope = claim.credential.scope();
  out.date = claim.stamp;
  out.signing_key = sigv4::signing_key(access_key, signer.secret_key, claim.credential.day,
                                       claim.credential.region, settings.service);
  TRY_STATUS(check_signature(request, claim, params, payload, out));
  if (claim.presigned) {
    TRY(out.query_headers, headers_in_query(request, params));
    signer.identity.signature = {.place = VerifiedSignature::Place::kQuery,
                                 .signed_at = sigv4::parse_stamp(claim.stamp)};
  }
  out.identity = std::move(signer.identity);
  return out;
}

}  // namespace covey
