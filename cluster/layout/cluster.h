// Cluster: the live Topology, and the work that founds, joins, follows and changes the layout.
//
// - A node without seeds and without a stored layout founds a cluster. A node with seeds asks the
//   members that gossip shows for their layout, adopts it, and is a candidate from then on. It
//   serves S3 already. A node with the role of a gateway stays outside the members.
// - A node with seeds founds a cluster only if all its `founding_peers` answer that they have none.
// - The first live member (by id) prepares the next layout: with candidates, with nodes that take
//   the place of a silent one of the same name, with other zones and capacities (layout_planner.h).
// - A change goes old -> joint -> new. While joint, every node works through its part (mover.h).
//   The first live member leads: it watches over the change and ends it (lead.h). Another node goes
//   on where one stopped.
// - Two clusters never merge (other_clusters.h).
// - When too many members are lost for good, an operator may have the others go on as another
//   cluster (recover.h).
//
// Loop thread only.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/async/runtime.h"
#include "cluster/layout/gossip_topology.h"
#include "cluster/layout/layout_planner.h"
#include "cluster/layout/lead.h"
#include "cluster/layout/levels.h"
#include "cluster/layout/membership.h"
#include "cluster/layout/mover.h"
#include "cluster/layout/other_clusters.h"
#include "cluster/layout/recover.h"
#include "cluster/layout/self_healing.h"
#include "cluster/layout/slow_disks.h"

namespace covey {

inline constexpr Duration kClusterStep = std::chrono::milliseconds(250);

struct ClusterOptions {
  // Name, zone, version, level, addresses, capacity; the rest is filled in here.
  MemberMeta meta;
  Duration level_pause = kLevelPause;
  Duration rows_within = kRowsWithin;
  bool has_seeds = false;
  // The names of all other nodes that may have the cluster. At most one node of a cluster has them.
  std::vector<std::string> founding_peers;
  std::string founding_peers_file;  // where they are listed, for the operator; may be empty
  bool auto_layout = true;
  bool compresses = true;  // LayoutState::compresses, if this node creates the cluster
  double balance_from_fill = kBalanceFromFill;
  uint32_t partitions = kPartitionsDefault;
  // Whether this node may vote and lead; while not, it only follows. May be empty: always.
  std::function<bool()> may_vote;
  // While this says true no new node is taken in: the cluster's secret is being rotated. May be
  // empty.
  std::function<bool()> closed;
  Recovery::Doubts doubts;
  // Standing::retired() has something to say now. May be empty.
  std::function<void()> on_retired;
  // This node has just created the cluster. May be empty.
  std::function<void()> on_founded;
  // Where a member gossiped before this node started. May be empty.
  GossipView::LastKnown last_known;
  std::vector<std::string> seeds;   // of the settings, for GossipView::may_inherit
  DiskWaits* disk_waits = nullptr;  // of this node; it outlives the cluster
};

class Cluster final : public GossipTopology {
 public:
  // Everything handed in outlives it. Registers PeerService::kLayout with `peers`.
  Cluster(ClusterOptions options, Runtime runtime, Kv& kv, Peers& peers, Membership& membership);
  // REQUIRES: stopped, or never started.
  ~Cluster() override = default;

  // What moves data when the layout changes. Before start(); it outlives this object's work.
  void use(DataMover& data) { mover_.use(data); }
  // Called in the same turn as, and just before, a new state becomes visible. Before start().
  void on_adopt(std::function<void(const LayoutState&)> callback) {
    layouts_.on_adopt(std::move(callback));
  }
  // Reads the stored layout, or founds a cluster, then keeps going in the background. Errors:
  // kCorrupt, kIo, kNoSpace.
  Task<Status> start();
  // True once this node has a layout: the storage layers may serve.
  Task<bool> wait_ready(TimePoint deadline);
  // Gossip shows something new (post here from the gossip loop).
  void gossip_changed() { wake_.set(); }
  Task<void> stop();

  std::shared_ptr<const LayoutState> layout() const override { return layouts_.state(); }
  bool is_gateway() const override;
  DiskWait disk_wait(const NodeId& node) const override { return slow_disks_.of(node); }
  std::optional<TimePoint> patient_until() const override { return slow_disks_.patient_until(); }

  // What this node says of itself.
  Announcement& own() { return own_; }
  const Standing& standing() const { return standing_; }
  const Roster& roster() const { return roster_; }
  const OtherClusters& others() const { return others_; }
  // This node's part in changes of the layout.
  const Mover& mover() const { return mover_; }
  // Changes that an operator asks for.
  LayoutPlanner& planner() { return planner_; }
  ChangeLeader& leader() { return leader_; }
  Recovery& recovery() { return recovery_; }
  const SelfHealing& self_healing() const { return self_healing_; }

 private:
  Task<void> run();
  Task<void> step();
  Task<Status> found();
  Task<void> join();
  Task<void> found_with_peers(Gossip::Members seen);
  Task<void> pull_newer();
  Task<Result<std::string>> report(LayoutAsk ask, std::string value);

  ClusterOptions options_;
  Runtime runtime_;
  Kv& kv_;
  Event wake_, ready_;
  Scope scope_;
  Announcement own_;
  LayoutCalls calls_;
  LayoutRegister layouts_;
  Standing standing_;
  Roster roster_;
  OtherClusters others_;
  LayoutChanges changes_;
  LayoutPlanner planner_;
  ChangeLeader leader_;
  LevelRise levels_;
  Recovery recovery_;
  Mover mover_;
  SelfHealing self_healing_;
  SlowDisks slow_disks_;
};

}  // namespace covey
