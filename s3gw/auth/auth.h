// Who sent this request, and is its body what was signed? AWS Signature Version 4: header,
// presigned query, streaming (signed, trailer, unsigned-trailer) and POST policy forms. Source:
// AWS, "Authenticating Requests (AWS Signature Version 4)", S3 API reference. Presigned queries and
// forms may also be signed by Version 2 (sigv2.h).
//
// Errors are made by s3_error() (kSignatureDoesNotMatch, kRequestTimeTooSkewed, ...);
// s3gw/ops turns them into status and XML.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/async/loop.h"
#include "base/core/result.h"
#include "s3gw/http/http.h"
#include "store/objects/model/body.h"
#include "store/objects/users/users.h"

namespace covey {

class HashQueues;

class Iam;          // store/iam/iam.h
class SessionKeys;  // store/iam/session_keys.h
struct Session;     // store/iam/session.h

// The signature that proved an identity, for the conditions of policies.
struct VerifiedSignature {
  enum class Place : uint8_t { kHeader, kQuery, kForm };
  Place place = Place::kHeader;
  uint8_t version = 4;
  std::optional<WallTime> signed_at;  // only for queries and forms of Version 4
};

struct Identity {
  bool anonymous = true;
  std::string access_key, user_id, display_name;
  bool create_buckets = false;
  // Null: the user signs with an access key, not with a session.
  std::shared_ptr<const Session> session;
  VerifiedSignature signature = {};       // has no meaning if `anonymous`
  std::shared_ptr<const KeyTerms> terms;  // of the access key; null: none
  uint64_t secret_version = 0;            // of the access key, or of the one behind the session
};

// How the body is framed and signed, as x-amz-content-sha256 says.
enum class Payload {
  kUnsigned,          // UNSIGNED-PAYLOAD, or presigned
  kSigned,            // the SHA-256 of the whole body, in hex
  kStreaming,         // STREAMING-AWS4-HMAC-SHA256-PAYLOAD
  kStreamingTrailer,  // STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER
  kUnsignedTrailer,   // STREAMING-UNSIGNED-PAYLOAD-TRAILER
};

struct Authenticated {
  Identity identity;
  Payload payload = Payload::kUnsigned;
  std::string payload_sha256;  // kSigned: 64 hex digits
  std::string signing_key;     // for chunk signatures: derived key, not the secret
  std::string scope, date, seed_signature;
  // Headers that a presigned URL carries in its query; they count as sent.
  std::vector<std::pair<std::string, std::string>> query_headers;
};

struct AuthSettings {
  std::string region = "us-east-1";
  std::string host_bucket;  // the bucket that the Host header names, if it does: Version 2 signs it
  // These outlive the call. Null: there are no sessions.
  const SessionKeys* session_keys = nullptr;
  const Iam* iam = nullptr;
  // "sts" or "iam": requests to these are signed with the SHA-256 of their body, in hexadecimal.
  std::string service = "s3", body_sha256;
};

// The owner of an access key, and the secret that signs.
struct Signer {
  std::string secret_key;
  Identity identity;
};
// `token` is the request's session token, or empty. Errors: kInvalidAccessKeyId, kInvalidToken,
// kExpiredToken.
Result<Signer> find_signer(const std::string& access_key, const std::string& token,
                           const Users& users, const AuthSettings& settings, WallTime now);

// The query string of a target, decoded, in order. Names without "=" have an empty value.
using QueryParams = std::vector<std::pair<std::string, std::string>>;
Result<QueryParams> parse_query(std::string_view query);
// The value of the first parameter with that name; nullptr if there is none.
const std::string* find_param(const QueryParams& params, std::string_view name);
// %XX decoding; kInvalid for a malformed escape.
Result<std::string> percent_decode(std::string_view text);
// Likewise for a query string, where "+" is a space.
Result<std::string> form_decode(std::string_view text);
// AWS's UriEncode: everything but A-Z a-z 0-9 - . _ ~ (and "/" when `keep_slash`).
std::string aws_uri_encode(std::string_view text, bool keep_slash);

// The access key that a request names, whether or not its signature is right: for logs. Empty:
// none.
std::string named_access_key(const HttpRequest& request);

// Sets `signed_digest`, which spares authenticate() a part of its work. Any thread.
void prepare_signature(HttpRequest& request);

// Anonymous when the request carries no credentials at all. Looks at headers and query only; the
// body is checked by the source that open_body() returns.
Result<Authenticated> authenticate(const HttpRequest& request, const Users& users,
                                   const AuthSettings& settings, WallTime now);

// The checksums that are computed for a body, whatever the client sends.
struct ChecksumPlan {
  std::string algorithm;       // when the client sent none; empty: none
  bool crc64nvme_too = false;  // beside another one that the client sent
};

// The body of a PUT or UploadPart as the store wants it: unframed (aws-chunked), every signature,
// length, Content-MD5 and x-amz-checksum-* (header or trailer) verified at finish(). Digests run
// on the pool of `hashing`. Errors before the body is read (S3Code):
// kInvalidRequest, kInvalidDigest, kMissingContentLength, ...
Result<std::unique_ptr<BodySource>> open_body(HttpRequest& request, const Authenticated& who,
                                              ChecksumPlan plan, HashQueues& hashing);

// The whole of a small body (XML, JSON, POST fields), verified like the above. Above `max_bytes`:
// kMaxMessageLengthExceeded.
Task<Result<std::string>> read_small_body(HttpRequest& request, Authenticated who, size_t max_bytes,
                                          Pool& cpu);

// Checks a POST form's policy document and signature against its fields (names lower-case).
// `length` is the file's size.
struct PostForm {
  std::map<std::string, std::string> fields;
  std::string bucket;
};
Result<Identity> authenticate_post(const PostForm& form, const Users& users,
                                   const AuthSettings& settings, WallTime now);
struct PostLimits {
  uint64_t min_bytes = 0, max_bytes = 0;  // content-length-range; 0,0: none given
  bool has_range = false;
};
Result<PostLimits> check_post_policy(const PostForm& form, WallTime now);

}  // namespace covey
