// Who asks, for which queue, and the actions on queues as a whole.
#include "features/events/s3/sqs.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/limits.h"
#include "features/events/s3/common.h"
#include "s3gw/auth/sigv4.h"
#include "store/iam/session.h"

namespace covey {
namespace {

constexpr size_t kSqsBodyBytesMax = 64 * kKiB;
constexpr uint64_t kListedQueuesMax = 1000;
// Queues belong to the cluster, not to an account.
constexpr std::string_view kQueueAccount = "000000000000";

// In AWS's form, which is the one that policies and SQS clients expect.
std::string queue_arn(const Call& call, std::string_view name) {
  return fmt::format("arn:aws:sqs:{}:{}:{}", call.gateway.settings().region, kQueueAccount, name);
}

std::string queue_url(const Call& call, std::string_view name) {
  const bool tls = call.http.tls || call.header("x-forwarded-proto") == "https";
  return fmt::format("{}://{}/{}/{}", tls ? "https" : "http", call.header_or_empty("host"),
                     kQueueAccount, name);
}

// ---- rights

Status identify_reader(Call& call, const std::string& body_sha256) {
  AuthSettings settings = auth_settings(call);
  settings.service = "sqs";
  settings.body_sha256 = body_sha256;
  TRY(call.who, authenticate(call.http, call.gateway.users(), settings, call.wall_now()));
  if (call.who.identity.anonymous) return s3_error(S3Code::kMissingAuthenticationToken);
  if (call.who.identity.signature.version == 4) return {};
  return s3_error(S3Code::kAccessDenied, "Queue requests must be signed with Signature Version 4.");
}

Task<Status> identify_reader_surely(Call& call, std::string body_sha256) {
  Status known = identify_reader(call, body_sha256);
  if (known || !rests_on_keys(known.error())) co_return known;
  CO_TRY_STATUS(co_await call.gateway.users().confirm(call.runtime().clock.after(kConfirmKeys)));
  co_return identify_reader(call, body_sha256);
}

bool reads_queue(const Call& call, const rows::TargetRow& target) {
  const auto& readers = target.readers();
  return target.kind() == rows::TargetRow::QUEUE &&
         std::find(readers.begin(), readers.end(), call.user()) != readers.end();
}

// As the command line takes it.
std::string reader_name(const Identity& who) {
  return (who.session && !who.session->role.empty() ? "role/" : "") + who.display_name;
}

Status check_reader_policies(const Call& call, std::string_view right, std::string_view queue) {
  const Decision decision = decide_granted(*call.asker, right, queue_arn(call, queue));
  if (decision.allowed()) return {};
  return s3_error(S3Code::kAccessDenied,
                  fmt::format("User: {} is not authorized to perform: {} ({}).",
                              call.who.identity.display_name, right, full_reason(decision)));
}

Result<TargetRef> find_queue(Call& call, Events& events, const std::string& name,
                             std::string_view right) {
  TargetRef queue = events.targets().find(name);
  if (!queue || queue->kind() != rows::TargetRow::QUEUE)
    return s3_error(S3Code::kQueueDoesNotExist,
                    "The specified queue does not exist. An operator can add one: covey event "
                    "target add NAME --queue");
  if (!reads_queue(call, *queue))
    return s3_error(S3Code::kAccessDenied,
                    fmt::format("{0} is not allowed to read the queue {1}. An operator can grant "
                                "access: covey event target allow {1} --reader {0}",
                                reader_name(call.who.identity), name));
  call.asker = asker_of(call);
  TRY_STATUS(check_reader_policies(call, right, name));
  return queue;
}

// The queue or the right may have been made a moment ago, through another node.
Task<Result<TargetRef>> open_queue(Call& call, Events& events, std::string name,
                                   std::string_view right) {
  auto queue = find_queue(call, events, name, right);
  if (queue) co_return queue;
  CO_TRY_STATUS(co_await events.targets().confirm(call.soon()));
  co_return find_queue(call, events, name, right);
}

// `in_path`: the key, if the path is read as an object's.
Result<std::string> named_queue(const SqsRequest& request, std::string in_path) {
  if (request.action() == "GetQueueUrl") return request.needed("QueueName");
  if (!request.has("QueueUrl") && !in_path.empty()) return in_path;
  TRY(const std::string url, request.needed("QueueUrl"));
  return url.substr(url.rfind('/') + 1);
}

// ---- queues

Task<Status> get_queue_url(SqsCall& sqs) {
  sqs.answer.text("QueueUrl", queue_url(sqs.call, sqs.queue->name()));
  co_return Status();
}

// Only those that the sender may read. The token is the last name of the page before.
Task<Status> list_queues(SqsCall& sqs) {
  Call& call = sqs.call;
  CO_TRY(const uint64_t most,
         sqs.request.number("MaxResults", 1, kListedQueuesMax, kListedQueuesMax));
  CO_TRY_STATUS(co_await sqs.events.targets().confirm(call.soon()));
  call.asker = asker_of(call);
  CO_TRY_STATUS(check_reader_policies(call, "sqs:ListQueues", "*"));
  const std::string prefix = sqs.request.text("QueueNamePrefix");
  const std::string after = sqs.request.text("NextToken");
  std::vector<TargetRef> queues = sqs.events.targets().list();
  std::erase_if(queues, [&](const TargetRef& one) {
    return !reads_queue(call, *one) || !one->name().starts_with(prefix) || one->name() <= after;
  });
  if (queues.size() > most) {
    queues.resize(most);
    sqs.answer.text("NextToken", queues.back()->name());
  }
  if (queues.empty()) co_return Status();
  sqs.answer.begin_list("QueueUrls");
  for (const TargetRef& one : queues) sqs.answer.text("QueueUrl", queue_url(call, one->name()));
  sqs.answer.end_list();
  co_return Status();
}

// SQS has these, too. No queue here has a value for them.
constexpr std::string_view kUnsetAttributes[] = {"ContentBasedDeduplication",
                                                 "DeduplicationScope",
                                                 "FifoQueue",
                                                 "FifoThroughputLimit",
                                                 "KmsDataKeyReusePeriodSeconds",
                                                 "KmsMasterKeyId",
                                                 "LastModifiedTimestamp",
                                                 "MaximumMessageSize",
                                                 "Policy",
                                                 "RedriveAllowPolicy",
                                                 "RedrivePolicy",
                                                 "SqsManagedSseEnabled"};

SqsAnswer::Attributes queue_attributes(SqsCall& sqs, const rows::TargetReport& report) {
  const int64_t age_ms = report.oldest_ms() == 0 ? 0 : sqs.call.wall_now().ms - report.oldest_ms();
  return {{"QueueArn", queue_arn(sqs.call, sqs.queue->name())},
          {"ApproximateNumberOfMessages", std::to_string(report.waiting())},
          {"ApproximateNumberOfMessagesNotVisible", std::to_string(report.in_flight())},
          {"ApproximateNumberOfMessagesDelayed", "0"},
          {"ApproximateAgeOfOldestMessage", std::to_string(std::max<int64_t>(age_ms, 0) / 1000)},
          {"CreatedTimestamp", std::to_string(sqs.queue->created_ms() / 1000)},
          {"VisibilityTimeout", std::to_string(kVisibilitySeconds)},
          {"MessageRetentionPeriod", std::to_string(std::chrono::seconds(kGiveUpAfter).count())},
          {"DelaySeconds", "0"},
          {"ReceiveMessageWaitTimeSeconds", "0"}};
}

Task<Status> get_queue_attributes(SqsCall& sqs) {
  const std::vector<std::string> asked = sqs.request.list("AttributeName");
  const auto is_asked = [&asked](std::string_view name) {
    return std::find(asked.begin(), asked.end(), name) != asked.end();
  };
  const bool all = is_asked("All");
  const bool counts = all || std::any_of(asked.begin(), asked.end(), [](const std::string& name) {
                        return name.starts_with("Approximate");
                      });
  rows::TargetReport report;
  if (counts) {  // it takes a question to every node
    const Events::Reports reports = co_await sqs.events.reports(sqs.call.soon());
    for (const rows::TargetReport& one : reports.targets)
      if (one.name() == sqs.queue->name()) report = one;
  }
  SqsAnswer::Attributes attributes = queue_attributes(sqs, report);
  for (const std::string& name : asked) {
    const auto named = [&name](const auto& one) { return one.first == name; };
    if (name != "All" && std::none_of(attributes.begin(), attributes.end(), named) &&
        std::count(std::begin(kUnsetAttributes), std::end(kUnsetAttributes), name) == 0)
      co_return s3_error(
          S3Code::kInvalidAttributeName,
          "Unknown Attribute " + name + ". Request All to list the supported attributes.");
  }
  std::erase_if(attributes, [&](const auto& one) { return !all && !is_asked(one.first); });
  sqs.answer.attributes(attributes);
  co_return Status();
}

// ---- the table

struct SqsAction {
  std::string_view name;
  Task<Status> (*handler)(SqsCall& sqs);
  std::string_view right;  // for the queue; empty: the action is about none
};
constexpr SqsAction kSqsActions[] = {
    {"GetQueueUrl", get_queue_url, "sqs:GetQueueUrl"},
    {"ListQueues", list_queues, {}},
    {"GetQueueAttributes", get_queue_attributes, "sqs:GetQueueAttributes"},
    {"ReceiveMessage", receive_message, "sqs:ReceiveMessage"},
    {"DeleteMessage", delete_message, "sqs:DeleteMessage"},
    {"DeleteMessageBatch", delete_message_batch, "sqs:DeleteMessage"},
    {"ChangeMessageVisibility", change_message_visibility, "sqs:ChangeMessageVisibility"},
    {"ChangeMessageVisibilityBatch", change_message_visibility_batch,
     "sqs:ChangeMessageVisibility"},
};

Result<const SqsAction*> find_sqs_action(const std::string& name) {
  for (const SqsAction& action : kSqsActions)
    if (action.name == name) return &action;
  if (name.empty())
    return s3_error(S3Code::kInvalidAction, "The request does not specify an Action.");
  return s3_error(S3Code::kUnsupportedOperation,
                  "Covey queues do not support the action " + name +
                      ". They contain only bucket events, which readers can receive and delete. An "
                      "operator can manage queues with `covey event target`.");
}

}  // namespace

ReplyTask serve_sqs(Call& call, Events& events) {
  // The path names no bucket, so no bucket's log or CORS rules apply.
  call.bucket_name.clear();
  std::string in_path = std::exchange(call.key, {});
  call.route.operation = "UnknownQueueAction";
  Authenticated nobody;  // the signature covers the body as a whole
  CO_TRY(const std::string body,
         co_await read_small_body(call.http, nobody, kSqsBodyBytesMax, call.runtime().cpu));
  std::string body_sha256 = sigv4::sha256_hex(body);
  CO_TRY_STATUS(co_await identify_reader_surely(call, std::move(body_sha256)));
  CO_TRY(const SqsRequest request, SqsRequest::read(call, body));
  CO_TRY(const SqsAction* action, find_sqs_action(request.action()));
  call.route.operation = action->name;
  SqsCall sqs{call, events, request, nullptr, SqsAnswer(call)};
  if (!action->right.empty()) {
    CO_TRY(std::string name, named_queue(request, std::move(in_path)));
    CO_TRY(sqs.queue, co_await open_queue(call, events, name, action->right));
    CO_TRY_STATUS(check_events_level(call));
    call.log_reason = "queue " + name;
  }
  CO_TRY_STATUS(co_await action->handler(sqs));
  co_return sqs.answer.reply(call, action->name);
}

}  // namespace covey
