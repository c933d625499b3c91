// RequestLog: where the records of S3 requests go: to the access log, to who watches with
// `covey trace`, to the object log, to the audit log what changes a bucket or IAM, and to the
// buckets that keep logs of others.
#pragma once

#include <memory>
#include <string>

#include "config/config.h"
#include "logs/audit_log.h"
#include "logs/bucket_logs.h"
#include "logs/line_log.h"
#include "logs/object_log.h"
#include "logs/recent_errors.h"
#include "logs/trace.h"
#include "s3gw/ops/request_record.h"

namespace covey {

struct LifecycleDeed;

// What the setting access_log says. Each has what the one before it has.
enum class AccessLevel { kOff, kErrors, kWrites, kAll };
AccessLevel access_level(const std::string& name);
bool is_logged(AccessLevel level, const RequestOutcome& outcome);

class RequestLog final : public RequestWatcher {
 public:
  // `clock` and `audit` outlive it.
  RequestLog(const Config& config, Clock& clock, AuditLog& audit)
      : node_(config.name),
        clock_(clock),
        audit_(audit),
        objects_(config.log_dir() + "/objects", clock),
        trace_(clock) {
    use(config);
  }

  // Takes the settings over, and opens the log's file anew.
  void use(const Config& config);
  Trace& trace() { return trace_; }
  const RecentErrors& errors() const { return errors_; }
  ObjectLog& objects() { return objects_; }
  // Null: nothing goes into buckets. `logs` outlives the requests.
  void use_bucket_logs(BucketLogs* logs) { bucket_logs_ = logs; }
  // Lines of the access log that were not written.
  uint64_t dropped() const { return access_ ? access_->dropped() : 0; }

  bool wants(const RequestOutcome& outcome) const override;
  void took(const RequestRecord& record) override;
  // What the rules of a bucket did is told like a request, under AWS's name for it.
  void took(const LifecycleDeed& deed);

 private:
  const std::string node_;
  Clock& clock_;
  AuditLog& audit_;
  ObjectLog objects_;
  Trace trace_;
  RecentErrors errors_;
  AccessLevel level_ = AccessLevel::kOff;
  std::unique_ptr<LineLog> access_;  // null: it was off since the start
  BucketLogs* bucket_logs_ = nullptr;
};

}  // namespace covey
