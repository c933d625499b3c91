// A request or a reply with a body, on its way between two nodes.
#pragma once

#include "base/core/blob.h"
#include "proto/peer.pb.h"

namespace covey {

struct BulkMessage {
  wire::Entry entry;  // its body field is empty
  Blob body;
};

}  // namespace covey
