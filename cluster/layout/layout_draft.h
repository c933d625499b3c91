// LayoutDrafts: who the members of the next layout would be. What has come about by itself (new
// nodes, members that say other things of themselves), or what an operator asks for. Loop thread
// only.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/layout/roster.h"
#include "cluster/layout/standing.h"
#include "gossip/ring/balance.h"

namespace covey {

// A node without enough free space is considered again after this time.
inline constexpr Duration kShortagePause = std::chrono::seconds(15);
// A node whose coming was taken back is not taken up again for so long.
inline constexpr Duration kTakenBackPause = std::chrono::seconds(60);

struct LayoutDraft {
  std::vector<Member> members;
  std::vector<NodeId> departed;
  std::vector<GatewayNode> gateways;
  std::vector<EvictedNode> evicted;
  std::vector<std::string> what;  // one line per member that comes, goes or changes
  size_t heirs = 0;         // lines of `what` about nodes that take the place of one that is gone
  bool rebalances = false;  // an operator asks for balance, even if nothing else moves
  uint32_t tolerance = 1;
  bool has_wide_stripes = true;  // false: all members say that nothing is coded 3+2
};
LayoutDraft unchanged_draft(const LayoutState& state);

// What is said of an arbiter or a gateway while the cluster's level is too low for it.
inline constexpr const char* kRolesTooNew =
    "arbiters and gateways become available 10 minutes after all members are upgraded to this "
    "release; upgrade the other nodes";

// What an operator wants.
struct LayoutEdit {
  std::vector<std::string> remove;  // members to take out, by name or id
  std::vector<std::string> add;     // nodes that were taken out and may come back
  bool accepted = false;            // the operator agrees to what LayoutPlan::dangers says
  // Requested by self-healing: a removed node may rejoin, and only such a node is added.
  bool automatic = false;
  std::optional<uint64_t> tolerance = {};  // the number of failures to tolerate
};

// A node that is no member yet.
struct Candidate {
  MemberView gossip;
  std::string waits;  // why it is not, for people
  bool lacks_space = false;
};

class LayoutDrafts {
 public:
  struct Settings {
    bool auto_layout = true;  // new nodes join by themselves
    // While this says true no new node is taken in: the cluster's secret is being rotated. May be
    // empty.
    std::function<bool()> closed;
    double balance_from_fill = kBalanceFromFill;
  };
  LayoutDrafts(Settings settings, const Clock& clock, const LayoutRegister& layouts,
               const GossipView& gossip, const Roster& roster, const Standing& standing)
      : settings_(std::move(settings)),
        clock_(clock),
        layouts_(layouts),
        gossip_(gossip),
        roster_(roster),
        standing_(standing) {}

  // What has come about by itself. `asked`: by an operator, so members also take their new roles.
  // REQUIRES: there is a layout.
  LayoutDraft news(bool asked) const;
  // Only the replacements among news(). REQUIRES: there is a layout.
  LayoutDraft replacements() const;
  // Whether the change under way may be reverted for one that restores copies.
  bool is_optional(const LayoutState& joint) const;
  // During an optional change it accepts a wish that restores copies, and drafts it as if that
  // change had been reverted.
  // Without a wish: news(). `busy`: this node changes the layout already. Errors: kNotFound (no
  // such node), kInvalid (nothing to change, the last node, or a tolerance that the members cannot
  // support), kConflict (a change is under way), kUnavailable.
  Result<LayoutDraft> draft(const LayoutEdit& wish, bool busy) const;
  // Whether joint_of() has any use for sizes.
  bool may_balance(const LayoutDraft& draft) const;
  // The state in which both layouts stand. If it is balanced by `sizes`, the bytes of each
  // partition, the draft gets a line that says so. Errors: kInvalid (nothing would change).
  Result<LayoutState> joint_of(LayoutDraft& draft, std::vector<uint64_t> sizes) const;

  // Nodes that are neither members nor gateways, and why not. `otherwise`: what all of them wait
  // for if nothing else stands against them.
  std::vector<Candidate> candidates(const std::string& otherwise) const;
  // The coming of this node was taken back, or has failed.
  void pause(const NodeId& node, Duration span = kTakenBackPause) {
    taken_back_[node] = clock_.after(span);
  }
  // The node does not join by itself for a while, because of this; empty: it has enough space.
  void set_lacks_space(const NodeId& node, std::string why);

 private:
  struct Shortage {
    std::string why;
    TimePoint until;
  };
  bool closed() const { return settings_.closed && settings_.closed(); }
  bool paused(const NodeId& node) const;
  bool balance(LayoutDraft& draft, std::vector<uint64_t> sizes, LayoutState& joint) const;
  void add_node(LayoutDraft& draft, const MemberView& node, bool asked) const;
  bool only_restores(const LayoutEdit& wish) const;
  void add_new_nodes(LayoutDraft& draft, bool asked, bool only_heirs) const;
  std::string why_role_waits(const LayoutDraft& draft, const MemberView& node, bool asked) const;
  Status remove_named(LayoutDraft& draft, const std::string& name, bool automatic) const;
  Status add_named(LayoutDraft& draft, const std::string& name, bool automatic) const;
  std::string why_waiting(const MemberView& node, const std::string& otherwise) const;

  Settings settings_;
  const Clock& clock_;
  const LayoutRegister& layouts_;
  const GossipView& gossip_;
  const Roster& roster_;
  const Standing& standing_;
  std::map<NodeId, TimePoint> taken_back_;  // until when
  std::map<NodeId, Shortage> shortages_;
};

}  // namespace covey
