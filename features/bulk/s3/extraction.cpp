#include "features/bulk/s3/extraction.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/human.h"
#include "s3gw/ops/deeds.h"
#include "s3gw/ops/fields.h"
#include "s3gw/ops/text.h"

namespace covey {
namespace {

// Writes in flight share their messages to the replicas and their journal records. The window
// shrinks on slow links and disks, where a full one would delay other clients and time out.
constexpr size_t kEntryWindowMax = 128, kEntryWindowBytes = 2 * kMiB;
constexpr Duration kEntryWriteTarget = std::chrono::milliseconds(500);
constexpr size_t kEntriesPerBatch = 256;
// After the connection or the server began to close. A small archive still completes.
constexpr Duration kExtractionGrace = std::chrono::seconds(3);
constexpr int kEntryTries = 3;
constexpr Duration kEntryRetryPause = std::chrono::milliseconds(250);

bool may_repeat_entry(const PutRequest& request, ErrorCode code) {
  return code == ErrorCode::kUnavailable || code == ErrorCode::kOverloaded ||
         code == ErrorCode::kConflict ||
         (code == ErrorCode::kUnknownOutcome && request.conditions.empty());
}

}  // namespace

Task<Status> Extraction::run(Pass pass) {
  // minio-go never writes the end marker.
  const bool is_minio_go =
      call_.header_or_empty("user-agent").find("minio-go/") != std::string::npos;
  EntryBatches batches(spool_, pool_,
                       {.hashes = pass == Pass::kStore,
                        .needs_end_marker = !is_minio_go,
                        .entries_max = pass == Pass::kPreview ? 1 : kEntriesPerBatch,
                        .may_continue = [this] { return check_connection(); }});
  skipped_ = 0;
  const Status read = co_await read_entries(batches, pass);
  co_await writes_.join();
  if (status_ && (read || (pass == Pass::kPreview && is(read.error(), S3Code::kIncompleteBody)))) {
    if (any_authorized_) co_return Status();
    co_return co_await authorize(call_);
  }
  const Error& error = status_ ? read.error() : status_.error();
  const S3Code code = answer_of(error, is_conditional(call_));
  std::string entry;  // encoded, because XML cannot hold every name
  if (!status_)
    append_url_encoded(entry.append("entry "), failed_key_.substr(0, kObjectKeyBytesMax)),
        entry += "; ";
  co_return s3_error(code, fmt::format("{} ({}{} stored)", client_message(error, code), entry,
                                       human_count(stored_, "object")));
}

Status Extraction::check_connection() {
  const Clock& clock = call_.runtime().clock;
  if (!abandon_at_ && call_.http.body->ending()) abandon_at_ = clock.after(kExtractionGrace);
  if (!abandon_at_ || clock.now() < *abandon_at_) return {};
  return s3_error(S3Code::kSlowDown, "The connection is closing. Send the archive again.");
}

Task<Status> Extraction::read_entries(EntryBatches& batches, Pass pass) {
  while (status_) {
    call_.store().note_client();
    CO_TRY(std::vector<LoadedEntry> batch, co_await batches.next());
    if (batch.empty()) break;
    for (LoadedEntry& entry : batch) {
      const std::string key = rules_.key_of(entry);
      if (key.empty() && entry.size == 0) continue;
      while (must_wait(key)) {
        write_ended_.reset();
        co_await write_ended_.wait();
      }
      Result<PutRequest> request = co_await rules_.authorize_entry(entry, key);
      any_authorized_ |= request.has_value();
      if (!request && !rules_.ignores(request.error())) fail_entry(key, request.error());
      if (!status_ || (request && pass == Pass::kPreview)) co_return Status();
      if (!request || entry.kind == TarEntry::Kind::kOther) {
        ++skipped_;
      } else if (pass == Pass::kStore && entry.is_large()) {
        co_await store(batches, std::move(entry), std::move(*request));
      } else if (pass == Pass::kStore) {
        writes_.spawn(store(batches, std::move(entry), std::move(*request)));
      }
    }
  }
  co_return Status();
}

// Of two entries with one name, the later one must win.
bool Extraction::must_wait(const std::string& key) const {
  return keys_in_flight_.size() >= window_ || bytes_in_flight_ >= kEntryWindowBytes ||
         keys_in_flight_.contains(key);
}

Task<void> Extraction::store(EntryBatches& batches, LoadedEntry entry, PutRequest request) {
  Clock& clock = call_.runtime().clock;
  const TimePoint began = clock.now();
  size_t bytes = entry.data.size();
  for (const auto& [name, value] : entry.records) bytes += name.size() + value.size();
  keys_in_flight_.insert(request.key), bytes_in_flight_ += bytes;
  Result<ObjectInfo> made;
  for (int tries = 1;; ++tries) {
    EntryBatches::Body body(batches, entry);
    made = co_await call_.store().put(request, body, call_.long_after());
    // The failure of one replica should not make the client repeat all the stored entries.
    if (made || tries == kEntryTries || stored_ == 0 || !status_ || entry.is_large() ||
        !may_repeat_entry(request, made.code()))
      break;
    co_await clock.sleep(kEntryRetryPause);
  }
  // If-Match must not reveal to a sender without s3:ListBucket that a key is missing.
  if (made.is(ErrorCode::kNoSuchKey)) made = fail(ErrorCode::kPreconditionFailed);
  keys_in_flight_.erase(request.key), bytes_in_flight_ -= bytes;
  window_ = std::clamp(clock.now() - began < kEntryWriteTarget ? window_ + 1 : window_ - 1,
                       kWindowMin, kEntryWindowMax);
  if (made) {
    ++stored_;
    tell_deed(call_, {.bucket = std::move(request.bucket),
                      .key = std::move(request.key),
                      .version_id = std::move(made->version_id),
                      .reason = "from an archive",
                      .extracted = true,
                      .bytes = entry.size});
  } else if (made.is(ErrorCode::kPreconditionFailed) && rules_.ignores(made.error())) {
    ++skipped_;
  } else {
    fail_entry(request.key, made.error());
  }
  write_ended_.set();
}

// The logs get the cause, which the client's message omits.
void Extraction::fail_entry(const std::string& key, const Error& error) {
  if (status_) status_ = std::unexpected(error), failed_key_ = key;
  tell_deed(call_, {.bucket = call_.bucket,
                    .key = key.substr(0, kObjectKeyBytesMax),
                    .extracted = true,
                    .error = &error});
}

}  // namespace covey
