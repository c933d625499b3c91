#include "logs/request_log.h"

#include "s3gw/ops/deeds.h"
#include "store/objects/lifecycle/lifecycle_deed.h"

namespace covey {

static LinePlace place_of(const Config& config) {
  LinePlace place;
  place.path = config.access_log_file;
  if (place.path.empty()) place.path = config.log_dir() + "/access.log";
  if (place.path == "stderr") place.path.clear();
  place.file_bytes_max = config.access_log_size_bytes;
  place.old_files_max = config.access_log_old_files;
  return place;
}

AccessLevel access_level(const std::string& name) {
  if (name == "errors") return AccessLevel::kErrors;
  if (name == "writes") return AccessLevel::kWrites;
  return name == "all" ? AccessLevel::kAll : AccessLevel::kOff;
}

bool is_logged(AccessLevel level, const RequestOutcome& outcome) {
  switch (level) {
    case AccessLevel::kOff: return false;
    case AccessLevel::kErrors: return outcome.status >= 400;
    case AccessLevel::kWrites: return outcome.status >= 400 || outcome.writes;
    case AccessLevel::kAll: return true;
  }
  return false;
}

void RequestLog::use(const Config& config) {
  level_ = access_level(config.access_log);
  objects_.switch_on(config.audit_log);
  if (access_)
    access_->use(place_of(config));
  else if (level_ != AccessLevel::kOff)
    access_ = std::make_unique<LineLog>("access log", place_of(config), clock_);
}

bool RequestLog::wants(const RequestOutcome& outcome) const {
  return outcome.administers || (outcome.to_bucket && bucket_logs_) || is_logged(level_, outcome) ||
         trace_.wants(outcome) || objects_.wants(outcome) || RecentErrors::wants(outcome);
}

void RequestLog::took(const RequestRecord& record) {
  if (record.outcome.to_bucket && bucket_logs_) bucket_logs_->add(record);
  if (objects_.wants(record.outcome)) objects_.add(record);
  if (RecentErrors::wants(record.outcome)) errors_.add(record, clock_.now());
  const bool logged = is_logged(level_, record.outcome), changes = record.outcome.administers;
  if (!logged && !changes && !trace_.wants(record.outcome)) return;
  const std::string line = to_json_line(record, node_);
  if (logged) access_->add(line);
  trace_.add(record, line);
  // Strangers cannot fill it.
  if (changes && !record.user.empty()) audit_.add(line);
}

static std::string_view aws_name(const LifecycleDeed& deed) {
  static constexpr std::pair<std::string_view, std::string_view> kMoves[] = {
      {"STANDARD_IA", "S3.TRANSITION_SIA.OBJECT"},
      {"ONEZONE_IA", "S3.TRANSITION_ZIA.OBJECT"},
      {"INTELLIGENT_TIERING", "S3.TRANSITION_INT.OBJECT"},
      {"GLACIER_IR", "S3.TRANSITION_GIR.OBJECT"}};
  switch (deed.kind) {
    case LifecycleDeed::Kind::kRemoved: return "S3.EXPIRE.OBJECT";
    case LifecycleDeed::Kind::kMarked: return "S3.CREATE.DELETEMARKER";
    case LifecycleDeed::Kind::kAborted: return "S3.DELETE.UPLOAD";
    case LifecycleDeed::Kind::kMoved: break;
  }
  for (const auto& [storage_class, name] : kMoves)
    if (storage_class == deed.storage_class) return name;
  return "S3.TRANSITION.OBJECT";
}

void RequestLog::took(const LifecycleDeed& deed) {
  RequestRecord record;
  record.operation = aws_name(deed);
  record.log =
      bare_log_line(*deed.bucket, "AmazonS3", {}, record.operation, deed.key, deed.version_id, 0);
  record.outcome.writes = true;
  record.outcome.to_bucket = !record.log.target.empty();
  record.began = clock_.wall_now();
  record.bucket = deed.bucket->name, record.key = deed.key;
  if (!deed.version_id.empty()) record.reason = "version " + deed.version_id;
  took(record);
}

}  // namespace covey
