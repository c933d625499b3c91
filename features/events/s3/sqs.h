// The part of SQS that readers of a queue use. A queue is a target
// (features/events/core/targets.h), and its messages are events. Source: AWS, SQS API reference.
#pragma once

#include <string>
#include <string_view>

#include "features/events/core/events.h"
#include "features/events/s3/sqs_wire.h"
#include "s3gw/ops/call.h"

namespace covey {

// The arguments outlive the task.
ReplyTask serve_sqs(Call& call, Events& events);

// For how long a received message is hidden, unless its reader says otherwise.
inline constexpr uint64_t kVisibilitySeconds = 30;

// One action, whose sender may do it.
struct SqsCall {
  Call& call;
  Events& events;
  const SqsRequest& request;
  TargetRef queue;  // null in ListQueues
  SqsAnswer answer;
};

// sqs_messages.cpp
Task<Status> receive_message(SqsCall& sqs);
Task<Status> delete_message(SqsCall& sqs);
Task<Status> delete_message_batch(SqsCall& sqs);
Task<Status> change_message_visibility(SqsCall& sqs);
Task<Status> change_message_visibility_batch(SqsCall& sqs);

}  // namespace covey
