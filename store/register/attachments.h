// Attachments (registers.h): immutable rows, so any replica's copy will do.
#pragma once

#include <string>
#include <vector>

#include "store/register/calls.h"

namespace covey {

struct AttachmentSearch {
  std::vector<NodeId> without;  // replicas that said they do not have it
  bool epochs_differ = false;   // a replica refused the request because it has another layout
};

// Asks each replica once. kUnavailable: no replica that answered has the attachment.
Task<Result<std::string>> look_for_attachment(ReplicaCalls& calls, ReplicasRef at,
                                              PartitionId partition, VersionId owner,
                                              std::string suffix, TimePoint deadline,
                                              AttachmentSearch& search);

// Both functions retry until the deadline while a new layout spreads through the cluster.
Task<Result<std::string>> read_attachment(ReplicaCalls& calls, PartitionId partition,
                                          VersionId owner, std::string suffix, TimePoint deadline);

// Durable on a quorum. Errors: kStale, kNoSpace, kUnavailable.
Task<Status> put_attachments(ReplicaCalls& calls, PartitionId partition,
                             std::vector<Attachment> rows, Fence fence, TimePoint deadline);

}  // namespace covey
