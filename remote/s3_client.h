// S3Client: requests to another S3 store, for coroutines. It signs with SigV4, keeps connections
// for later requests, and streams bodies both ways. It follows no redirect.
//
// Only on the thread of a UvLoop.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/async/runtime.h"
#include "proto/link.pb.h"
#include "remote/http_call.h"

namespace covey {

// The other store, and the key for it.
struct S3Remote {
  std::string address;  // http:// or https://, host, port
  std::string access_key, secret_key;
  std::string region;          // empty: us-east-1
  std::string ca;              // PEM: whom to trust; empty: the system's authorities
  bool virtual_hosts = false;  // the bucket is a part of the host's name, not of the path
  // A request fails when no byte has moved for so long.
  Duration stall = std::chrono::seconds(60);
  std::string session_token;  // of a temporary key
  bool pinned = false;        // `ca` is the server's own certificate, for whatever host
  std::string token_advice;   // what to do if the store refuses `session_token`
  bool direct = false;        // never through a proxy
};
S3Remote remote_of(const rows::LinkRow& link);

std::string_view without_quotes(std::string_view etag);

using S3Fields = HttpFields;

struct S3Call {
  std::string method = "GET";
  std::string bucket;  // empty: the store itself
  std::string key;     // empty: the bucket itself
  S3Fields query;      // not encoded; "?tagging" is {"tagging", ""}
  S3Fields headers;    // names in lower case, each once. No host, date or length
  // MinIO signs Unicode's other spaces, such as U+202F, like blanks. Covey and Ceph do not.
  bool folds_wide_spaces = false;
  // The body is either this, whose SHA-256 is signed,
  Blob body;
  // or exactly `stream_bytes` bytes of this.
  std::unique_ptr<BodyReader> stream;
  uint64_t stream_bytes = 0;
  // Signed as the hash of the body. Empty: a stream goes in signed chunks, which some stores
  // refuse.
  std::string stream_sha256;
  // Of the answer's body, for S3Client::call().
  size_t answer_bytes_max = 4 << 20;
};

using S3Reply = HttpReply;

// What the other store answered to a request that failed.
struct S3Refusal {
  int status = 0;         // 0: it did not answer
  std::string_view code;  // "AccessDenied"; empty: the answer had none. Borrowed from the error
  bool covey = false;     // the answer names Covey as its server
};
S3Refusal refusal_of(const Error& error);

class HttpClient;

class S3Client {
 public:
  // It never fails or blocks: what is wrong with `remote` shows in the results.
  S3Client(Runtime runtime, S3Remote remote);
  // REQUIRES: no request is under way.
  ~S3Client();

  // Sends the request and reads the whole answer. Calls may overlap, each on its own connection.
  // A request without a stream is sent once more if a kept connection turns out to be closed.
  // The message of an error is for people, and has no secret.
  // Errors without an answer: kUnavailable, kTimeout, kCancelled, kDenied (TLS), kInvalid (the
  // address, a header), kTooLarge (the answer), and those of `stream`.
  // Every status outside of 200 to 299 is an error too; see refusal_of(): kDenied, kNoSuchBucket,
  // kNoSuchKey, kNoSuchVersion, kNoSuchUpload, kNotFound (another 404, as that of a HEAD),
  // kNotImplemented, kNotModified, kPreconditionFailed, kConflict, kBadDigest, kNoSpace,
  // kOverloaded, kUnavailable (another 5xx), kInvalid (a redirect, another 4xx).
  Task<Result<S3Reply>> call(S3Call request);
  // Likewise, but it returns after the head of the answer, and the body is S3Reply::stream.
  Task<Result<S3Reply>> open(S3Call request);

  // Every request under way ends soon with kCancelled, and so does every later one.
  void interrupt();

 private:
  Clock& clock_;
  const S3Remote remote_;
  const std::unique_ptr<HttpClient> http_;
};

}  // namespace covey
