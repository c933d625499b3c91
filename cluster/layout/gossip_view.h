// GossipView: the nodes as gossip shows them, found by id. Loop thread only.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <unordered_map>

#include "base/async/clock.h"
#include "cluster/layout/membership.h"

namespace covey {

// A member that nobody has heard of since this node started counts as silent then.
inline constexpr Duration kUnknownIsSilent = std::chrono::seconds(30);
// So long a member is silent before another node of its name may have its place, unless that one
// stands at its very address.
inline constexpr Duration kHeirWaits = std::chrono::minutes(15);

class GossipView {
 public:
  // Where a member gossiped before this node started. May be empty.
  using LastKnown = std::function<std::optional<Address>(NodeId)>;
  GossipView(NodeId self, const Clock& clock, const Membership& membership, LastKnown last_known,
             std::vector<std::string> seeds = {});

  // Silence counts from now on.
  void start() { started_ = clock_.now(); }
  const NodeId& self() const { return self_; }
  // All nodes, as of now.
  Gossip::Members nodes() const;
  // nullptr: never heard of since this node started. The result keeps its list alive, because the
  // gossip thread can replace the list at any time.
  std::shared_ptr<const MemberView> find(const NodeId& node) const;

  bool alive(const NodeId& node) const;
  Duration round_trip(const NodeId& node) const;
  // Nobody answers for this node: gossip saw it die or leave, or has not heard of it for a while.
  bool silent(const NodeId& node) const;
  // Whether `heir` may have the place of that member, whose name it has. Who stands at the address
  // of a silent member is that box, set up anew. Another box of its name is not, and a member that
  // only restarts, or is moved to another shelf, keeps its place. Where addresses change, as
  // those of pods do, a host name among the seeds counts as the address of the member of that name.
  bool may_inherit(const MemberView& heir, const NodeId& member) const;

 private:
  void refresh() const;

  NodeId self_;
  const Clock& clock_;
  const Membership& membership_;
  LastKnown last_known_;
  std::vector<std::string> seeds_;
  TimePoint started_;
  mutable Gossip::Members nodes_;
  mutable std::unordered_map<NodeId, size_t> index_;
};

}  // namespace covey
