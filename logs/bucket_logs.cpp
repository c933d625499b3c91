#include "logs/bucket_logs.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>

#include "base/core/human.h"
#include "base/core/log.h"
#include "s3gw/ops/bucket_log.h"
#include "s3gw/ops/text.h"
#include "store/objects/model/checksum.h"
#include "store/objects/model/digest.h"

namespace covey {
namespace {

constexpr Duration kStoreWithin = std::chrono::seconds(10);
constexpr Duration kLookEvery = std::chrono::seconds(1);

class TextSource final : public BodySource {
 public:
  explicit TextSource(std::string text) : text_(std::move(text)) {}
  int64_t declared_bytes() const override { return static_cast<int64_t>(text_.size()); }
  Task<Result<Blob>> next(size_t max_bytes) override {
    const std::string_view piece = std::string_view(text_).substr(at_, max_bytes);
    at_ += piece.size();
    co_return Blob::copy(piece);
  }
  Task<Result<BodyDigests>> finish() override {
    BodyDigests digests;
    digests.md5 = digest(DigestKind::kMd5, text_);
    digests.etag = hex_encode(digests.md5);
    digests.checksum.algorithm = kDefaultChecksum;
    digests.checksum.value = base64_encode(digest(DigestKind::kCrc64Nvme, text_));
    co_return digests;
  }

 private:
  const std::string text_;
  size_t at_ = 0;
};

// "2026-12-23"
std::string day_of(WallTime time) { return iso8601(time).substr(0, 10); }

}  // namespace

void BucketLogs::add(const RequestRecord& record) {
  Key key{record.log.target, record.log.owner, record.bucket, day_of(record.began)};
  const std::string line = to_bucket_log_line(record) + "\n";
  if (bytes_ + line.size() > kLogBytesMax) {
    if (dropped_++ == 0) log_warn("cannot store bucket logs fast enough; dropping lines");
    return;
  }
  Lines& lines = waiting_[std::move(key)];
  lines.text += line;
  ++lines.count;
  bytes_ += line.size();
}

Job BucketLogs::job() {
  Job job;
  job.name = "bucket-logs";
  auto next = std::make_shared<TimePoint>(runtime_.clock.after(every_));
  job.due = [this, next] {
    return !waiting_.empty() && (bytes_ >= kLogObjectBytes || runtime_.clock.now() >= *next);
  };
  job.pass = [this, next](Scope&) {
    *next = runtime_.clock.after(every_);
    return deliver(runtime_.clock.after(kStoreWithin));
  };
  job.finish = [this]() -> Task<void> {
    (void)co_await deliver(runtime_.clock.after(kStoreWithin / 5));
  };
  job.pause = covey::every(kLookEvery);
  job.progress = [this] {
    JobProgress progress;
    if (bytes_ > 0) progress.doing = fmt::format("{} bytes pending", bytes_);
    return progress;
  };
  job.warns = true;
  return job;
}

Task<Status> BucketLogs::deliver(TimePoint until) {
  Status all;
  std::map<Key, Lines> now = std::exchange(waiting_, {});
  for (auto& [key, lines] : now) {
    std::string text = lines.text;
    Status stored = co_await store_lines(key, std::move(text), until);
    const bool gone = stored.is(ErrorCode::kNoSuchBucket) || stored.is(ErrorCode::kDenied);
    if (stored || gone) {
      bytes_ -= lines.text.size();
      if (gone) drop(lines, stored.error().message);
      continue;
    }
    Lines& again = waiting_[key];  // newer ones may have come
    again.text = lines.text + again.text;
    again.count += lines.count;
    all = std::move(stored);
  }
  co_return all;
}

void BucketLogs::drop(const Lines& lines, std::string_view why) {
  dropped_ += lines.count;
  log_warn("dropped {} from a bucket log: {}", human_count(lines.count, "line"), why);
}

std::string BucketLogs::name_object(const Key& key) const {
  const LogTarget target = parse_log_target(key.target).value_or(LogTarget());
  const WallTime now = runtime_.clock.wall_now();
  std::string time = iso8601(now).substr(0, 19);  // 2026-12-23T14:05:00
  std::replace(time.begin(), time.end(), 'T', '-');
  std::replace(time.begin(), time.end(), ':', '-');
  const std::string name = fmt::format("{}-{:016X}", time, runtime_.rng.next());
  const bool by_event = target.names == LogTarget::Names::kByEventTime;
  if (!by_event && target.names != LogTarget::Names::kByDeliveryTime) return target.prefix + name;
  std::string day = by_event ? key.day : day_of(now);
  std::replace(day.begin(), day.end(), '-', '/');
  return fmt::format("{}{}/{}/{}/{}/{}", target.prefix, key.owner, region_, key.source, day, name);
}

Task<Status> BucketLogs::store_lines(const Key& key, std::string text, TimePoint until) {
  auto target = parse_log_target(key.target);
  if (!target) co_return fail(ErrorCode::kDenied, "the logging configuration is malformed");
  CO_TRY(BucketRef bucket, co_await store_.buckets().find(target->bucket, until));
  if (bucket->owner != key.owner)
    co_return fail(ErrorCode::kDenied, "bucket " + target->bucket + " has a different owner");
  PutRequest put;
  put.attributes.owner = bucket->owner;
  put.attributes.headers["content-type"] = "text/plain";
  put.bucket = OpenBucket(std::move(bucket));
  put.key = name_object(key);
  TextSource body(std::move(text));
  CO_TRY(ObjectInfo made, co_await store_.put(std::move(put), body, until));
  co_return Status();
}

}  // namespace covey
