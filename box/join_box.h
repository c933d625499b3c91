// `covey join` on a box on which a node was set up before: what stands there, and how it comes into
// the cluster. box/join_plan.h decides what may become of it.
#pragma once

#include "base/async/runtime.h"
#include "base/async/task.h"
#include "box/join_plan.h"
#include "config/config.h"
#include "store/meta/kv.h"

namespace covey {

// What a node has stored, of which these are the id and the open metadata. Errors: kCorrupt, kIo.
Result<Box> box_of(const NodeId& node, Kv& kv);

// A node that has always been alone, and now has both a new name and seeds, is a clone that is
// meant to join its original. It would serve as a separate store instead. Errors: kConflict, with
// the detail kRenamedClone; kCorrupt, kIo.
Status refuse_renamed_clone(const Config& config, const NodeId& node, Kv& kv);
inline constexpr const char* kRenamedClone = "renamed clone";

// Gives the box the cluster's secret and what else `joining` says; it takes part from its next
// start on. REQUIRES: no node runs on it, and its lock is held. Errors: kConflict (there is
// something to be lost), kDenied (likewise, and not accepted; or files cannot be written),
// kCorrupt, kIo.
Task<Status> join_box(Runtime runtime, Config config, Joining joining);

// The same two from the command line. Errors: kAlreadyExists (a node runs), and as above.
Result<Box> look_at_stopped_box(const Config& config);
Status join_stopped_box(const Config& config, const Joining& joining);

}  // namespace covey
