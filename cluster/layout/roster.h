// Roster: who is a member of the cluster, who only stands at its door, and what people call them.
// Loop thread only.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cluster/layout/gossip_view.h"
#include "cluster/layout/layout_register.h"
#include "cluster/layout/node_name.h"

namespace covey {

struct MemberStatus {
  Member member;
  std::optional<MemberView> gossip;  // nullopt: never heard of since this node started
};

// A member and a node that waits for its place have one name: this says with which of them
// something can be done.
enum class Meant { kAny, kMember, kNoMember };

class Roster {
 public:
  Roster(const LayoutRegister& layouts, const GossipView& gossip)
      : layouts_(layouts), gossip_(gossip) {}

  std::vector<MemberStatus> members() const;
  // The members that are up; the first one acts for all. Empty: no layout yet.
  std::vector<NodeId> live_members() const;
  // Whether this node acts for all members, so that they do not outbid each other. It is a hint:
  // the layout register is safe whoever proposes.
  bool leads() const;
  // Nodes of this cluster that are up and no members. Gateways are among them.
  std::vector<MemberView> new_nodes() const;
  // All that are up and should know the layout, without this node.
  std::vector<NodeId> everybody() const;
  // A member, a gateway, or another node that gossip knows, by what people call it. Errors: as
  // find_node.
  Result<NamedNode> find(const std::string& name, Meant meant = Meant::kAny) const;

 private:
  const LayoutRegister& layouts_;
  const GossipView& gossip_;
};

}  // namespace covey
