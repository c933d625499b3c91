#include "s3gw/ops/deeds.h"

#include <fmt/format.h>

#include "s3gw/ops/bucket_log.h"
#include "s3gw/ops/text.h"

namespace covey {

static std::string word(std::string_view text) {
  return text.empty() ? std::string("-") : std::string(text);
}

BucketLogLine bare_log_line(const BucketState& bucket, std::string_view who,
                            std::string_view request_id, std::string_view operation,
                            std::string_view key, std::string_view version_id, uint64_t bytes) {
  BucketLogLine line;
  const auto target = bucket.settings.find(kLoggingSetting);
  if (target == bucket.settings.end()) return line;
  line.target = target->second;
  line.owner = bucket.owner;
  std::string encoded;
  append_url_encoded(encoded, key);
  line.request =
      fmt::format("{} {} {} {} -", word(who), word(request_id), operation, word(encoded));
  line.object_size = bytes == 0 ? "-" : std::to_string(bytes);
  line.client = fmt::format("- - {} {} - - - - - - -", word(version_id), word(request_id));
  return line;
}

namespace {

struct DeedNames {
  std::string_view operation, action, in_bucket_log;
  int status;
};

DeedNames deed_names(const Call& call, const ObjectDeed& deed) {
  if (deed.extracted) return {"PutObject", "s3:PutObject", "REST.PUT.OBJECT", 200};
  if (deed.copy.empty()) return {"DeleteObject", "s3:DeleteObject", "BATCH.DELETE.OBJECT", 204};
  const bool part = (call.route.needs & kPartNumber) != 0;
  return {"GetObject", "s3:GetObject", part ? "REST.COPY.PART_GET" : "REST.COPY.OBJECT_GET", 200};
}

}  // namespace

void tell_deed(Call& call, ObjectDeed deed) {
  RequestWatcher* watcher = call.gateway.settings().watcher;
  if (!watcher) return;
  const bool taken = !deed.copy.empty();
  const DeedNames names = deed_names(call, deed);
  RequestRecord record;
  record.outcome.writes = !taken;
  record.outcome.status = names.status;
  if (deed.error) {
    const S3CodeRow& answer = describe(answer_of(*deed.error, false));
    record.outcome.status = answer.status, record.error = answer.name;
    record.reason = deed.error->message;
  } else if (taken) {
    record.reason = "copied to " + deed.copy;
  } else {
    record.reason = std::move(deed.reason);
  }
  record.log = bare_log_line(*deed.bucket, call.user(), call.request_id, names.in_bucket_log,
                             deed.key, deed.version_id, deed.bytes);
  record.outcome.to_bucket = !record.log.target.empty();
  if (!watcher->wants(record.outcome)) return;
  record.began = call.wall_now();
  record.request_id = call.request_id;
  record.remote = call.http.remote;
  record.access_key = call.who.identity.access_key;
  record.user = call.who.identity.display_name;
  record.operation = names.operation;
  record.action = names.action;
  record.bucket = deed.bucket->name;
  record.key = std::move(deed.key);
  record.agent = call.header_or_empty("user-agent");
  (deed.extracted ? record.bytes_in : record.bytes_out) = deed.bytes;
  watcher->took(record);
}

}  // namespace covey
