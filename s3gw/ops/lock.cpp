// Object lock: the bucket's configuration, retention and legal hold of versions.
#include "s3gw/ops/lock.h"

#include "base/core/limits.h"
#include "s3gw/ops/fields.h"
#include "s3gw/ops/reply.h"
#include "s3gw/ops/text.h"
#include "s3gw/xml/shape.h"
#include "store/objects/model/refusal.h"

namespace covey {

static constexpr uint64_t kRetentionDaysMax = 36500, kYearsMax = 100;

// ---- the bucket's configuration

static Result<uint32_t> read_period(const XmlNode& node, uint64_t most) {
  std::string_view text = trim_space(node.text);
  auto count = parse_number(text);
  if (!count && !text.starts_with('-'))
    return malformed_xml(node.name + " must be a whole number.");
  if (!count || *count == 0)
    return s3_error(S3Code::kInvalidRetentionPeriod,
                    "Default retention period must be a positive integer value.");
  if (*count > most) return s3_error(S3Code::kInvalidRetentionPeriod);
  return static_cast<uint32_t>(*count);
}

Result<std::optional<std::string>> parse_object_lock(SettingPut& put, const XmlNode& root) {
  if (root.value("ObjectLockEnabled") != "Enabled")
    return malformed_xml("ObjectLockEnabled must be Enabled.");
  BucketLock lock{.enabled = true};
  if (const XmlNode* rule = root.child("Rule")) {
    const XmlNode* retention = rule->child("DefaultRetention");
    if (!retention) return malformed_xml("Rule must contain a DefaultRetention.");
    auto mode = retention_named(retention->value("Mode"));
    const XmlNode *days = retention->child("Days"), *years = retention->child("Years");
    if (!mode || !days == !years)
      return malformed_xml(
          "DefaultRetention must contain a Mode (GOVERNANCE or COMPLIANCE) and either Days or "
          "Years.");
    lock.mode = *mode;
    if (days) {
      TRY(lock.days, read_period(*days, kRetentionDaysMax));
    } else {
      TRY(lock.years, read_period(*years, kYearsMax));
    }
  }
  if (put.bucket.versioning != Versioning::kEnabled)
    return s3_error(S3Code::kInvalidBucketState,
                    "Versioning must be 'Enabled' on the bucket to apply a Object Lock "
                    "configuration");
  return std::optional(to_string(lock));
}

std::string show_object_lock(std::string_view kept) {
  const BucketLock lock = parse_bucket_lock(kept);
  XmlWriter xml("ObjectLockConfiguration");
  xml.element("ObjectLockEnabled", "Enabled");
  if (lock.mode == Retention::kNone) return xml.take();
  xml.open("Rule");
  xml.open("DefaultRetention");
  xml.element("Mode", retention_name(lock.mode));
  if (lock.years > 0) {
    xml.element("Years", uint64_t{lock.years});
  } else {
    xml.element("Days", uint64_t{lock.days});
  }
  xml.close("DefaultRetention");
  xml.close("Rule");
  return xml.take();
}

// ---- headers

static constexpr const char* kMode = "x-amz-object-lock-mode";
static constexpr const char* kUntil = "x-amz-object-lock-retain-until-date";
static constexpr const char* kHold = "x-amz-object-lock-legal-hold";

static Status check_future(Call& call, WallTime until) {
  if (call.wall_now() < until) return {};
  return call.bad_argument("The retain until date must be in the future!", kUntil, iso8601(until));
}

Result<ObjectLock> read_lock_headers(Call& call) {
  ObjectLock lock;
  auto mode = call.header(kMode), until = call.header(kUntil), hold = call.header(kHold);
  if (mode.has_value() != until.has_value())
    return call.bad_argument(std::string(kUntil) + " and " + kMode + " must both be supplied",
                             mode ? kUntil : kMode, "");
  if (mode) {
    auto known = retention_named(*mode);
    if (!known) return call.bad_argument("Unknown wormMode directive.", kMode, std::string(*mode));
    auto date = parse_date(*until);
    if (!date)
      return call.bad_argument("The retain until date must be provided in ISO 8601 format", kUntil,
                               std::string(*until));
    TRY_STATUS(check_future(call, *date));
    lock.mode = *known, lock.until = *date;
  }
  if (hold) {
    if (*hold != "ON" && *hold != "OFF")
      return call.bad_argument("Legal Hold must be either of 'ON' or 'OFF'", kHold,
                               std::string(*hold));
    lock.legal_hold = *hold == "ON";
  }
  return lock;
}

bool may_bypass(const Call& call, const std::string& key) {
  return has_effect(call, "x-amz-bypass-governance-retention", key);
}

// Until when is for those who may read the lock.
Error explain_lock(Error error) {
  if (error.code != ErrorCode::kDenied || !error.detail.starts_with(kLocked)) return error;
  return s3_error(S3Code::kAccessDenied, "Access Denied because object protected by object lock.")
      .error();
}

// ---- retention and legal hold of a version

static Task<Result<ObjectInfo>> read_locked(Call& call) {
  if (!call.bucket->lock.enabled)
    co_return s3_error(S3Code::kInvalidRequest, "Bucket is missing Object Lock Configuration");
  co_return co_await read_object_info(call);
}

// Policies may ask how a version is to be locked: the document is read before anybody is asked.
static Task<Result<XmlNode>> read_document(Call& call, std::string_view shape) {
  CO_TRY(std::string body,
         co_await read_small_body(call.http, call.who, kXmlBodyBytesMax, call.runtime().cpu));
  if (body.empty()) co_return s3_error(S3Code::kMissingRequestBodyError);
  CO_TRY(XmlNode document, parse_xml(body));
  CO_TRY_STATUS(check_shape(document, shape));
  co_return document;
}

static ReplyTask change_lock(Call& call, ObjectLock lock) {
  LockRequest request;
  request.bucket = call.bucket;
  request.key = call.key;
  request.lock = std::move(lock);
  request.bypass = may_bypass(call, call.key);
  CO_TRY(request.version, read_version(call));
  auto done = co_await call.store().set_lock(std::move(request), call.soon());
  if (!done) co_return std::unexpected<Error>(explain_lock(std::move(done).error()));
  co_return empty_reply(200);
}

ReplyTask get_object_retention(Call& call) {
  CO_TRY(ObjectInfo info, co_await read_locked(call));
  if (info.lock.mode == Retention::kNone)
    co_return s3_error(S3Code::kNoSuchObjectLockConfiguration);
  XmlWriter xml("Retention");
  xml.element("Mode", retention_name(info.lock.mode));
  xml.element("RetainUntilDate", iso8601(info.lock.until));
  co_return xml_reply(xml.take());
}

ReplyTask put_object_retention(Call& call) {
  CO_TRY(XmlNode document, co_await read_document(call, "Retention(Mode RetainUntilDate)"));
  tell_retention(call, document.value("Mode"), document.value("RetainUntilDate"));
  CO_TRY_STATUS(co_await authorize(call));
  ObjectLock lock;
  if (!document.children.empty()) {  // an empty one ends the retention
    auto mode = retention_named(document.value("Mode"));
    auto until = parse_date(document.value("RetainUntilDate"));
    if (!mode || !until)
      co_return malformed_xml(
          "Retention must contain a Mode (GOVERNANCE or COMPLIANCE) and a RetainUntilDate in ISO "
          "8601 format.");
    CO_TRY_STATUS(check_future(call, *until));
    lock.mode = *mode, lock.until = *until;
  }
  co_return co_await change_lock(call, std::move(lock));
}

ReplyTask get_object_legal_hold(Call& call) {
  CO_TRY(ObjectInfo info, co_await read_locked(call));
  if (!info.lock.legal_hold) co_return s3_error(S3Code::kNoSuchObjectLockConfiguration);
  XmlWriter xml("LegalHold");
  xml.element("Status", *info.lock.legal_hold ? "ON" : "OFF");
  co_return xml_reply(xml.take());
}

ReplyTask put_object_legal_hold(Call& call) {
  CO_TRY(XmlNode document, co_await read_document(call, "LegalHold(Status)"));
  std::string_view status = document.value("Status");
  tell_legal_hold(call, status);
  CO_TRY_STATUS(co_await authorize(call));
  if (status != "ON" && status != "OFF") co_return malformed_xml("Status must be ON or OFF.");
  ObjectLock lock;
  lock.legal_hold = status == "ON";
  co_return co_await change_lock(call, std::move(lock));
}

}  // namespace covey
