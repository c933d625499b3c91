// LogCursors: how far this node has processed each change log. Before the cursor in another node's
// log, it has all rows of that node, or later ones. Before the cursor in its own log, it has the
// blocks of all its rows.
//
// A cursor is valid while both nodes remain replicas. A node that loses a partition gets it back
// empty.
//
// Loop thread only.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>

#include "gossip/ring/topology.h"
#include "store/meta/change_log.h"

namespace covey {

class LogCursors {
 public:
  // `topology` outlives it.
  explicit LogCursors(const Topology& topology) : topology_(topology) {}

  // The default position if there is no cursor.
  LogPosition get(PartitionId partition, const NodeId& node) const;
  // `epoch`: the one in which the work began. Work of an earlier epoch is ignored.
  void set(PartitionId partition, const NodeId& node, uint32_t epoch, LogPosition position);
  void erase(PartitionId partition, const NodeId& node) { cursors_.erase({partition, node}); }
  // Those with a cursor in the node's log, of whatever epoch.
  std::vector<PartitionId> partitions(const NodeId& node) const;

  // The cursors of each partition that has any. That in this node's own log is left out unless the
  // partition `has_blocks` up to it.
  std::map<PartitionId, std::string> save(const std::function<bool(PartitionId)>& has_blocks) const;
  void restore(PartitionId partition, std::string_view saved);

 private:
  const Topology& topology_;
  uint32_t epoch_ = 0;
  std::map<std::pair<PartitionId, NodeId>, LogPosition> cursors_;
};

}  // namespace covey
