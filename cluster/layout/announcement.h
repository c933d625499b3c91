// Announcement: what this node says of itself to all others, through gossip. Loop thread only.
#pragma once

#include "cluster/layout/membership.h"
#include "gossip/ring/layout.h"

namespace covey {

class Announcement {
 public:
  Announcement(MemberMeta meta, Membership& membership)
      : meta_(std::move(meta)), membership_(membership) {}

  const MemberMeta& meta() const { return meta_; }
  // What `df` says. Cheap; call it every half minute or so.
  void set_space(TimePoint now, uint64_t capacity_bytes, uint64_t free_bytes);
  // Where others reach this node, as `told` says.
  void set_addresses(const MemberMeta& addresses);
  // The layout that this node has adopted. `serves`: others may learn the layout from this node.
  void set_layout(const LayoutState& state, uint64_t digest, bool serves);

 private:
  void tell(MemberMeta meta);

  MemberMeta meta_;
  Membership& membership_;
  TimePoint space_told_;
};

}  // namespace covey
