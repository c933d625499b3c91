// What is told of an S3 request once its answer is out: one line of the access log and of
// `covey trace`. Neither secrets nor signatures nor the query stand in it. docs/operate/logs.md
// lists the fields.
#pragma once

#include <string>
#include <string_view>

#include "base/async/clock.h"

namespace covey {

// What is known of a request before there is a record of it.
struct RequestOutcome {
  bool writes = false;       // it may change something
  bool administers = false;  // changes a bucket, its settings, or something in IAM
  int status = 0;
  bool to_bucket = false;  // it leaves a line in a bucket's log
};

// What a request leaves in the log of its bucket (bucket_log.h), as far as it is known before the
// answer is sent.
struct BucketLogLine {
  std::string target;  // a LogTarget; empty: the bucket has no log
  std::string owner;   // of the bucket: a user id
  std::string request, object_size, client;
};

struct RequestRecord {
  WallTime began;
  std::string request_id;  // as the client was told
  std::string remote;      // "192.0.2.7:40312"
  std::string access_key;  // that the request names, proved or not
  std::string user;        // display name; empty: nobody proved to be one
  std::string method;
  std::string operation;    // AWS's name of it: "UploadPart"; empty: unknown
  std::string_view action;  // the right that it takes: "s3:PutObject"
  std::string bucket, key;
  std::string agent;
  RequestOutcome outcome;
  std::string_view error;  // AWS's code; empty: none
  std::string reason;      // of an error, for the operator
  uint64_t bytes_in = 0, bytes_out = 0;
  Duration first_byte{}, total{};  // since it began
  bool complete = true;            // false: the connection ended before the answer did
  BucketLogLine log;
};

// Everything that is known of requests ends here. Loop thread only; must not block.
class RequestWatcher {
 public:
  virtual ~RequestWatcher() = default;
  // A record is only made when this says so.
  virtual bool wants(const RequestOutcome& outcome) const = 0;
  virtual void took(const RequestRecord& record) = 0;
};

// One JSON object without a line break, `node` among its fields. What is empty is left out. Text
// that is not UTF-8 is mended with U+FFFD.
std::string to_json_line(const RequestRecord& record, std::string_view node);
// In quotes.
void append_json_string(std::string& out, std::string_view text);

}  // namespace covey
