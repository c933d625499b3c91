// CloneWatch: notices another process that gossips under this node's id. Pure.
#pragma once

#include <algorithm>
#include <string>

#include "gossip/swim/message.h"

namespace covey {

class CloneWatch {
 public:
  // Whether a message that was sent under this node's id comes from a clone. A node also receives
  // its own broadcasts, and may be among its own seeds. A clone differs from such an echo in its
  // name or its addresses.
  bool hear(TimePoint now, const Address& from, const GossipMessage& message,
            const MemberUpdate& self) {
    const auto update = std::ranges::find(message.updates, self.id, &MemberUpdate::id);
    if (update == message.updates.end()) return false;
    const MemberMeta &own = self.meta, &other = update->meta;
    if (other.name == own.name && other.gossip == own.gossip && other.hosts == own.hosts)
      return false;
    clone_ = other.name + " at " + from.str(), heard_ = now;
    return true;
  }
  void tick(TimePoint now) {
    if (now - heard_ > kReportedFor) clone_.clear();
  }
  // As MemberView::clone.
  const std::string& clone() const { return clone_; }

 private:
  // A clone that is alone contacts its seeds every second.
  static constexpr Duration kReportedFor = std::chrono::seconds(15);

  std::string clone_;
  TimePoint heard_;
};

}  // namespace covey
