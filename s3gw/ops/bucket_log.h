// Server access logging: requests to a bucket leave lines in objects of another one. Here is what a
// bucket is told (?logging) and what a line says; logs/bucket_logs.h makes the objects.
// Sources: AWS, "Amazon S3 server access log format" and "Logging requests with server access
// logging".
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "s3gw/ops/call.h"
#include "s3gw/ops/setting_put.h"
#include "s3gw/xml/xml.h"

namespace covey {

inline constexpr const char* kLoggingSetting = "logging";  // in BucketState::settings

// Where the lines of a bucket go.
struct LogTarget {
  enum class Names {
    kUnsaid,          // as kSimple
    kSimple,          // PREFIX2026-12-23-14-05-00-ID
    kByEventTime,     // PREFIXowner/region/bucket/2026/12/23/..., the day of the requests
    kByDeliveryTime,  // the same, of the day on which the object is made
  };
  Names names = Names::kUnsaid;
  std::string bucket, prefix;
};
std::string to_string(const LogTarget& target);
std::optional<LogTarget> parse_log_target(std::string_view kept);

// ---- ?logging (settings.cpp)
Result<std::optional<std::string>> parse_logging(SettingPut& put, const XmlNode& root);
std::string show_logging(std::string_view kept);
// The target is there and has the same owner: kInvalidTargetBucketForLogging.
Task<Status> check_logging(Call& call, std::string kept);

// ---- lines

// The bucket when its requests are to leave lines; null: they are not.
const BucketState* logged_bucket(const Call& call);
// What is known before the answer is sent.
BucketLogLine begin_log_line(const Call& call, const BucketState& bucket,
                             const HttpResponse& reply);
// The whole line, without a line break. REQUIRES: record.log has a target.
std::string to_bucket_log_line(const RequestRecord& record);

}  // namespace covey
