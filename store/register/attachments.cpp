#include "store/register/attachments.h"

namespace covey {

namespace {
constexpr Duration kAttachmentReadStep = std::chrono::milliseconds(1000);
constexpr Duration kLayoutRetryPause = std::chrono::milliseconds(50);

bool has_other_epoch(const Reply& reply) { return reply.answer == Answer::kEpoch; }
}  // namespace

Task<Result<std::string>> look_for_attachment(ReplicaCalls& calls, ReplicasRef at,
                                              PartitionId partition, VersionId owner,
                                              std::string suffix, TimePoint deadline,
                                              AttachmentSearch& search) {
  ReadAttachmentRequest request;
  request.epoch = at->epoch;
  request.key.partition = partition;
  request.name = {owner, std::move(suffix)};
  Error error{ErrorCode::kUnavailable,
              "the object's manifest or inline data was not found on any responding replica",
              {}};
  for (const NodeId& node : calls.nearest(*at)) {
    Reply reply =
        co_await calls.ask(node, request, calls.within(*at, kAttachmentReadStep, deadline));
    if (reply.answer == Answer::kYes && reply.text) co_return std::move(*reply.text);
    if (reply.answer == Answer::kYes) search.without.push_back(node);
    if (has_other_epoch(reply)) search.epochs_differ = true;
    if (reply.answer == Answer::kError && reply.code == ErrorCode::kCorrupt)
      error = Error{reply.code, reply.message, reply.detail};
  }
  co_return std::unexpected<Error>(std::move(error));
}

Task<Result<std::string>> read_attachment(ReplicaCalls& calls, PartitionId partition,
                                          VersionId owner, std::string suffix, TimePoint deadline) {
  while (true) {
    CO_TRY(ReplicasRef at, calls.replicas_for_looking(partition));
    // While this node stands by, what it lacks says nothing.
    const bool takes_part = calls.replicas(partition).has_value();
    AttachmentSearch search;
    auto text = co_await look_for_attachment(calls, at, partition, owner, suffix, deadline, search);
    if (text) co_return text;
    if (takes_part && at->sets.quorum(search.without) && !text.is(ErrorCode::kCorrupt))
      co_return fail(ErrorCode::kNotFound,
                     "the object's manifest or inline data was not found on a quorum of replicas");
    if (!search.epochs_differ || !calls.in_time(deadline)) co_return text;
    co_await calls.pause(kLayoutRetryPause);
  }
}

Task<Status> put_attachments(ReplicaCalls& calls, PartitionId partition,
                             std::vector<Attachment> rows, Fence fence, TimePoint deadline) {
  PutAttachmentsRequest request;
  request.key.partition = partition;
  request.attachments = std::move(rows);
  request.fence = fence;
  while (true) {
    CO_TRY(ReplicasRef at, calls.replicas(partition));
    Replies replies;
    Status stored = co_await calls.on_quorum_patiently(at, request, deadline, replies);
    if (!stored.is(ErrorCode::kUnavailable) || replies.who(has_other_epoch).empty() ||
        !calls.in_time(deadline))
      co_return stored;
    co_await calls.pause(kLayoutRetryPause);
  }
}

}  // namespace covey
