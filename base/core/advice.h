// Advice that several messages share.
#pragma once

namespace covey {

// A node that cannot start does not know whether it has the last copy of something. A message
// therefore names the check to make first, and never advises deleting a node's folders.
inline constexpr const char* kRefillAdvice =
    "If `covey status` on another node reports that all data is available, move this node's "
    "meta_dir and data_dirs aside, set `seeds`, and restart the node; its data will be restored "
    "from the other nodes. Keep the old directories until the cluster is healthy. Otherwise, see "
    "docs/operate/recovery.md";

}  // namespace covey
