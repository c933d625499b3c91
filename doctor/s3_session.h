// S3Session: signed requests to an endpoint, as a client sends them. Blocking; any thread may
// send one.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "base/async/clock.h"
#include "remote/client_connection.h"

namespace covey {

inline constexpr int kS3AnswerWithinS = 10;
inline constexpr int kS3AnswerSecondsPerMiB = 10;  // more, for a body: an uplink of 1 Mbit/s
inline constexpr const char* kNoS3Answer = "no response from ";  // begins the `code` of no answer

struct S3Request {
  std::string method, key;                            // without a key: of the bucket
  std::map<std::string, std::string> query, headers;  // header names in lower case
  std::string body;
  std::string payload_hash;  // empty: of the body
  bool bucket_as_host = false;
};

struct SessionReply {
  int status = 0;          // 0: there was no answer, and `code` says why
  std::string body, code;  // code: of the S3 error
  std::map<std::string, std::string> headers;
};

// "PUT answered 403 AccessDenied", or why there was no answer.
std::string unexpected(const std::string& what, const SessionReply& reply);
// `stall`: the longest time in which no byte moves.
HttpOptions session_options(Duration stall);

class S3Session {
 public:
  struct Access {
    std::string endpoint;  // "http://192.168.1.1:3900"
    std::string access_key, secret_key, region, bucket;
    std::string domain;  // for bucket_as_host
    WallTime now;        // what requests are dated with: good for 15 minutes
  };
  explicit S3Session(Access access) : access_(std::move(access)) {}

  const Access& access() const { return access_; }
  // On a connection of its own.
  SessionReply send(const S3Request& request) const;
  // `body` stands for that of the request.
  SessionReply send_on(ClientConnection& connection, const S3Request& request, Blob body) const;
  // GET of a URL that carries its signature, as a browser would follow it.
  SessionReply get_presigned(const std::string& key) const;
  SessionReply make_bucket() const;
  // With its objects. Returns what went wrong. `on_page` hears how many are gone.
  std::string remove_bucket(const std::function<void(size_t)>& on_page = [](size_t) {}) const;

 private:
  Access access_;
};

}  // namespace covey
