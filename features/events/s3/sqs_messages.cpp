// ReceiveMessage, DeleteMessage and ChangeMessageVisibility, with their batches.
#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/async/scope.h"
#include "features/events/s3/common.h"
#include "features/events/s3/format.h"
#include "features/events/s3/sqs.h"
#include "store/objects/model/digest.h"

namespace covey {
namespace {

// SQS's limits.
constexpr uint64_t kMessagesMax = 10;  // of one answer, and of one batch
constexpr uint64_t kWaitSecondsMax = 20;
constexpr uint64_t kVisibilitySecondsMax = 12 * 3600;
constexpr size_t kEntryIdBytesMax = 80;

// The event's id in the form of a UUID, as SQS has them.
std::string message_id(const rows::Event& event) {
  std::string id = event_id(event);
  for (size_t at : {20, 16, 12, 8}) id.insert(at, "-");
  return id;
}

void write_queue_message(SqsCall& sqs, const rows::QueueMessage& message,
                         const std::vector<std::string>& asked) {
  const std::string body =
      event_message({&message.event(), 1}, sqs.queue->format(), sqs.call.gateway.settings().region);
  SqsAnswer::Attributes attributes = {
      {"SentTimestamp", std::to_string(message.event().change().time_ms())},
      {"ApproximateReceiveCount", std::to_string(message.receives())},
      {"ApproximateFirstReceiveTimestamp", std::to_string(message.first_received_ms())}};
  std::erase_if(attributes, [&asked](const auto& one) {
    return std::none_of(asked.begin(), asked.end(), [&one](const std::string& name) {
      return name == "All" || name == one.first;
    });
  });
  SqsAnswer& answer = sqs.answer;
  answer.begin_item("Message");
  answer.text("MessageId", message_id(message.event()));
  answer.text("ReceiptHandle", message.receipt());
  answer.text("MD5OfBody", hex_encode(digest(DigestKind::kMd5, body)));
  answer.text("Body", body);
  answer.attributes(attributes);
  answer.end_item("Message");
}

// In slices, so that no message is taken for a reader that left long ago, and a stop does not wait.
Task<Result<std::vector<rows::QueueMessage>>> wait_for_messages(SqsCall& sqs, size_t most,
                                                                Duration hidden, Duration wait) {
  Clock& clock = sqs.call.runtime().clock;
  const TimePoint end = clock.after(wait);
  while (true) {
    const TimePoint until = std::min(end, clock.after(kWaitSlice));
    auto got = co_await sqs.events.receive(sqs.queue->name(), most, hidden, until);
    // An empty answer before its time means that this node stops.
    const TimePoint now = clock.now();
    if (!got || !got->empty() || now >= end || now + kWaitSlice / 2 < until) co_return got;
    if (sqs.call.http.body->ending()) co_return got;
  }
}

// `lead`: how the names of its parameters begin.
Task<Status> finish_message(SqsCall& sqs, std::string lead, bool deletes) {
  CO_TRY(std::string receipt, sqs.request.needed(lead + "ReceiptHandle"));
  std::optional<Duration> hidden;
  if (!deletes) {
    CO_TRY(const uint64_t seconds,
           sqs.request.number(lead + "VisibilityTimeout", 0, kVisibilitySecondsMax, std::nullopt));
    hidden = std::chrono::seconds(seconds);
  }
  auto done =
      co_await sqs.events.finish(sqs.queue->name(), std::move(receipt), hidden, sqs.call.soon());
  if (done.is(ErrorCode::kInvalid)) co_return s3_error(S3Code::kReceiptHandleIsInvalid);
  CO_TRY(const bool held, std::move(done));
  // As on SQS, a deletion with an old receipt succeeds, and the message may come again.
  if (!held && !deletes) co_return s3_error(S3Code::kMessageNotInflight);
  co_return Status();
}

struct BatchEntry {
  std::string lead, id;
  Status outcome;
};

bool is_entry_id(std::string_view id) { return is_word(id, "-_", kEntryIdBytesMax); }

Result<std::vector<BatchEntry>> read_batch(const SqsRequest& request) {
  const std::vector<std::string> leads = request.entries();
  if (leads.empty()) return s3_error(S3Code::kEmptyBatchRequest);
  if (leads.size() > kMessagesMax) return s3_error(S3Code::kTooManyEntriesInBatchRequest);
  std::vector<BatchEntry> entries;
  std::set<std::string> ids;
  for (const std::string& lead : leads) {
    std::string id = request.text(lead + "Id");
    if (!is_entry_id(id)) return s3_error(S3Code::kInvalidBatchEntryId);
    if (!ids.insert(id).second) return s3_error(S3Code::kBatchEntryIdsNotDistinct);
    entries.push_back({lead, std::move(id), {}});
  }
  return entries;
}

Task<void> finish_entry(SqsCall& sqs, BatchEntry& entry, bool deletes) {
  entry.outcome = co_await finish_message(sqs, entry.lead, deletes);
}

void write_batch_outcomes(SqsCall& sqs, const std::vector<BatchEntry>& entries) {
  SqsAnswer& answer = sqs.answer;
  const std::string success = sqs.request.action() + "ResultEntry";
  answer.begin_list("Successful");
  for (const BatchEntry& entry : entries) {
    if (!entry.outcome) continue;
    answer.begin_item(success);
    answer.text("Id", entry.id);
    answer.end_item(success);
  }
  answer.end_list();
  answer.begin_list("Failed");
  for (const BatchEntry& entry : entries) {
    if (entry.outcome) continue;
    const S3Code code = answer_of(entry.outcome.error(), false);
    answer.begin_item("BatchResultErrorEntry");
    answer.text("Id", entry.id);
    answer.flag("SenderFault", describe(code).status < 500);
    answer.text("Code", describe(code).name);
    answer.text("Message", client_message(entry.outcome.error(), code));
    answer.end_item("BatchResultErrorEntry");
  }
  answer.end_list();
}

Task<Status> finish_batch(SqsCall& sqs, bool deletes) {
  CO_TRY(std::vector<BatchEntry> entries, read_batch(sqs.request));
  Scope scope;
  for (BatchEntry& entry : entries) scope.spawn(finish_entry(sqs, entry, deletes));
  co_await scope.join();
  write_batch_outcomes(sqs, entries);
  co_return Status();
}

}  // namespace

Task<Status> receive_message(SqsCall& sqs) {
  const SqsRequest& request = sqs.request;
  CO_TRY(const uint64_t most, request.number("MaxNumberOfMessages", 1, kMessagesMax, 1));
  CO_TRY(const uint64_t hidden_seconds,
         request.number("VisibilityTimeout", 0, kVisibilitySecondsMax, kVisibilitySeconds));
  CO_TRY(const uint64_t wait_seconds, request.number("WaitTimeSeconds", 0, kWaitSecondsMax, 0));
  const Duration hidden = std::chrono::seconds(hidden_seconds);
  const Duration wait = std::chrono::seconds(wait_seconds);
  CO_TRY(const auto messages, co_await wait_for_messages(sqs, most, hidden, wait));
  if (messages.empty()) co_return Status();
  std::vector<std::string> asked = request.list("AttributeName");
  for (std::string& name : request.list("MessageSystemAttributeName"))
    asked.push_back(std::move(name));
  sqs.answer.begin_list("Messages");
  for (const rows::QueueMessage& message : messages) write_queue_message(sqs, message, asked);
  sqs.answer.end_list();
  co_return Status();
}

Task<Status> delete_message(SqsCall& sqs) { return finish_message(sqs, {}, true); }
Task<Status> delete_message_batch(SqsCall& sqs) { return finish_batch(sqs, true); }
Task<Status> change_message_visibility(SqsCall& sqs) { return finish_message(sqs, {}, false); }
Task<Status> change_message_visibility_batch(SqsCall& sqs) { return finish_batch(sqs, false); }

}  // namespace covey
