// What `covey status` says: one sentence on the cluster, and its problems. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "admin/unserved.h"
#include "base/async/clock.h"
#include "cluster/layout/cluster_clock.h"
#include "gossip/ring/layout.h"
#include "gossip/ring/outage.h"
#include "gossip/swim/node_role.h"
#include "report/box_space.h"
#include "report/problems.h"

namespace covey {

// Objects of which some data are on no node.
struct LostObjects {
  std::vector<api::LostObject> named;
  uint64_t count = 0;  // with those that are not named
};

// One node as this one knows it, from gossip and from its own answer.
struct NodeView {
  NodeId id;
  std::string name, zone, address, version;
  std::string state;  // "alive", "suspect", "dead" or "left"
  Duration since_seen{};
  uint64_t capacity_bytes = 0, used_bytes = 0, free_bytes = 0;
  std::optional<uint64_t> room_bytes;  // what it can still take, when it says so
  std::optional<api::SlowDisks> slow;  // if it has slow disks
  api::ErasureFigures erasure;
  uint64_t copies_owed = 0, quarantined = 0, to_repair = 0;
  uint64_t partitions_behind = 0, rows_behind = 0;  // of its metadata, since it was away
  std::string behind_because;  // why it did not catch up when it last tried; empty: it did not fail
  BlockGaps gaps;
  std::optional<uint64_t> layout_epoch;  // of the layout that `gaps` refers to
  bool tells_gaps = true;                // a node of an earlier release only counts its repairs
  uint64_t leaving = 0;  // partitions it no longer keeps and has not handed over yet
  bool self = false;     // the node that looks
  bool member = false;   // holds data by the current layout
  // "member", "joins" or "leaves" (with the change under way), "out" (taken out), "waits",
  // "gateway"
  std::string role = "waits";
  bool arbiter = false;                    // by the layout
  NodeRole wanted_role = NodeRole::kData;  // by its settings
  uint64_t block_bytes = 0, written_bytes_per_hour = 0;
  std::optional<api::Cache> cache;
  std::optional<api::DiskReads> disk_reads;  // nullopt: its release does not sample disks
  std::string sample_error;                  // if it was asked for a sample, and that failed
  bool metadata_unchecked = false;           // since its start
  LostObjects lost;                          // as it knows them
  bool silent = false;    // it did not answer this node just now, whatever gossip still says of it
  bool recalled = false;  // it was not asked, and its numbers are up to a minute old
  bool no_room = false;   // its data disks take no more blocks
  std::vector<Problem> problems;  // as it tells them
  std::optional<ClockSample> clock;
  // Its paths that are not direct. nullopt: it is silent, or of a release that relays nothing.
  std::optional<std::vector<api::Path>> detours;
  // Of the node that looks, if the others may not know it: the gossip address that finds it.
  std::string seed;
  // If it is a disk of the same machine as the node that looks: its directory, and why no member
  // runs there.
  std::string disk, disk_error;
  std::string title() const { return disk.empty() ? "node " + name : name + " (" + disk + ")"; }
  bool reachable() const { return state == "alive" || state == "suspect"; }
  bool answers() const { return reachable() && !silent; }
  std::string why_behind() const { return behind_because.empty() ? gaps.error : behind_because; }
  // The problem of this kind that it reports of itself. nullptr: none.
  const Problem* own_problem(std::string_view kind) const;
};

struct Health {
  bool healthy = false;           // nothing is broken
  bool serves_all = false;        // no request is refused, and no object may be unreadable
  bool fully_replicated = false;  // healthy, and every object has all its copies in this cluster
  bool tolerates_two = false;     // healthy, and any two members may fail
  std::string summary;            // "healthy: 3 nodes, tolerates 1 failure"
  std::vector<Problem> problems;  // as merged()
  Unserved unserved;              // for want of a quorum
};

// Whether all members are disks of one machine.
bool is_one_machine(const std::vector<NodeView>& nodes);
// "disk" or "node".
const char* member_noun(const std::vector<NodeView>& nodes);
const char* caution_while_recovering(const std::vector<NodeView>& nodes);

// What the nodes know together, by bucket and key.
LostObjects lost_objects(const std::vector<NodeView>& nodes);

// What to do on boxes that run and are not heard: they are told where this node is.
// Empty if they know that.
std::string seeds_advice(const std::vector<NodeView>& nodes);

// `layout` may be null while the node has not adopted one, `buckets` while nobody knows them.
// While every partition has a quorum that takes uploads, only the available buckets matter.
// `weights`: as in gossip/ring/room.h.
Health judge_health(const LayoutState* layout, const std::vector<NodeView>& nodes, WallTime now,
                    const std::vector<BucketRef>* buckets = nullptr,
                    const std::vector<uint64_t>& weights = {});

}  // namespace covey
