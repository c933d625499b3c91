#include "features/import/source/old_changes.h"

#include "base/core/limits.h"
#include "features/import/source/minio_json.h"
#include "features/import/source/old_errors.h"
#include "s3gw/xml/xml.h"

namespace covey {
namespace {

constexpr size_t kEventLineBytesMax = 1 * kMiB;
// MinIO drops events without a word when its listener is so slow that the connection's buffers and
// its own queue are full. One large piece after the other shows that events are waiting.
constexpr size_t kLargePieceBytes = 12 * kKiB;
constexpr size_t kEventBacklogBytesMax = 2 * kMiB;

// Those that every MinIO knows come first. It refuses a name that it does not know.
constexpr const char* kChangingEvents[] = {"s3:ObjectCreated:*", "s3:ObjectRemoved:*",
                                           "s3:BucketCreated:*", "s3:BucketRemoved:*",
                                           "s3:LifecycleDelMarkerExpiration:Delete"};

class MinioChanges final : public OldChanges {
 public:
  MinioChanges(std::unique_ptr<BodyReader> events, std::set<std::string> buckets, bool reliable)
      : events_(std::move(events)), buckets_(std::move(buckets)), reliable_(reliable) {}

  bool is_reliable() const override { return reliable_; }

  Task<Result<std::vector<Change>>> next() override {
    std::vector<Change> changes;
    // No changes would say that all is quiet, which is not known while events are waiting.
    do {
      const Result<Blob> piece = co_await events_->next();
      if (!piece) co_return old_failure(piece.error());
      if (piece->empty())
        co_return fail(ErrorCode::kUnavailable, "the source store closed its event stream");
      backlog_bytes_ = piece->size() >= kLargePieceBytes ? backlog_bytes_ + piece->size() : 0;
      if (backlog_bytes_ > kEventBacklogBytesMax)
        co_return fail(ErrorCode::kOverloaded,
                       "the source store is changing faster than its events can be processed");
      rest_ += piece->view();
      CO_TRY_STATUS(take_lines(changes));
    } while (changes.empty() && (!rest_.empty() || backlog_bytes_ > 0));
    co_return changes;
  }

 private:
  Status take_lines(std::vector<Change>& changes) {
    std::string_view text = rest_;
    for (size_t end = 0; (end = text.find('\n')) != text.npos; text.remove_prefix(end + 1)) {
      TRY_STATUS(take_line(trim_space(text.substr(0, end)), changes));
    }
    // An older MinIO sends spaces to show that it lives.
    rest_ = std::string(trim_space(text).empty() ? "" : text);
    if (rest_.size() > kEventLineBytesMax)
      return fail(ErrorCode::kUnavailable, "an event from the source store is too long");
    return {};
  }

  Status take_line(std::string_view line, std::vector<Change>& changes) const {
    if (line.empty()) return {};
    const nlohmann::json event = parse_foreign(line);
    if (!event.is_object())
      return fail(ErrorCode::kUnavailable, "cannot parse an event from the source store");
    for (const nlohmann::json& record : foreign_field(event, "Records")) {
      const nlohmann::json& s3 = foreign_field(record, "s3");
      Change change{json_text(foreign_field(s3, "bucket"), "name"),
                    json_text(foreign_field(s3, "object"), "key")};
      if (change.bucket.empty() || (!buckets_.empty() && !buckets_.contains(change.bucket)))
        continue;
      // Some events name a folder object as MinIO stores it.
      constexpr std::string_view kFolder = "__XLDIR__";
      if (change.key.ends_with(kFolder))
        change.key.replace(change.key.size() - kFolder.size(), kFolder.size(), "/");
      changes.push_back(std::move(change));
    }
    return {};
  }

  const std::unique_ptr<BodyReader> events_;
  const std::set<std::string> buckets_;
  const bool reliable_;
  std::string rest_;  // the beginning of a line
  size_t backlog_bytes_ = 0;
};

Task<Result<S3Reply>> ask_for_events(S3Client& client, size_t names) {
  S3Call call;
  call.query.emplace_back("ping", "1");
  for (size_t i = 0; i < names; ++i) call.query.emplace_back("events", kChangingEvents[i]);
  return client.open(std::move(call));
}

// A MinIO of several servers collects the events of the others. It drops them without a word when
// the line to one of them is slow or broken. False also if the store does not tell its servers.
Task<bool> is_one_server(S3Client& client) {
  S3Call call;
  call.bucket = "minio";
  call.key = "admin/v3/info";
  const Result<S3Reply> reply = co_await client.call(std::move(call));
  const nlohmann::json info = parse_foreign(reply ? reply->body : "");
  const nlohmann::json& servers = foreign_field(info, "servers");
  co_return servers.is_array() && servers.size() == 1;
}

}  // namespace

// MinIO sends the head of its answer with the first line, and so after it has subscribed.
Task<Result<std::unique_ptr<OldChanges>>> listen_to_minio(S3Client& client,
                                                          std::set<std::string> buckets) {
  Result<S3Reply> reply = co_await ask_for_events(client, std::size(kChangingEvents));
  if (!reply && refusal_of(reply.error()).status != 0)
    reply = co_await ask_for_events(client, std::size(kChangingEvents) - 1);
  if (!reply) {
    Error failure = old_failure(reply.error()).error();
    if (failure.code == ErrorCode::kInvalid || is_unknown_there(reply.error()))
      failure.code = ErrorCode::kNotImplemented;
    co_return std::unexpected(std::move(failure));
  }
  // Another store answers with its buckets.
  if (reply->header("content-type").find("xml") != std::string_view::npos)
    co_return fail(ErrorCode::kNotImplemented, "the source store does not provide change events");
  const bool reliable = co_await is_one_server(client);
  co_return std::make_unique<MinioChanges>(std::move(reply->stream), std::move(buckets), reliable);
}

}  // namespace covey
