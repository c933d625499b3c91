// CloneWatch: notices another process that gossips under this node's id. Pure.
//
// Datagrams under the node's own id bypass the replay window (seal.h). A sender therefore counts as
// a clone only after it has acknowledged a ping with a random sequence, which is accepted once.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/async/rng.h"
#include "gossip/swim/message.h"

namespace covey {

class CloneWatch {
 public:
  explicit CloneWatch(Rng& rng) : rng_(rng) {}

  // Takes a message that was sent under this node's id, and returns the encoded replies.
  std::vector<std::string> hear(TimePoint now, const Address& from, const GossipMessage& message,
                                const MemberUpdate& self);
  void tick(TimePoint now) {
    if (now - heard_ > kReportedFor) clone_.clear();
  }
  // As MemberView::clone.
  const std::string& clone() const { return clone_; }

 private:
  // A clone that is alone contacts its seeds every second.
  static constexpr Duration kReportedFor = std::chrono::seconds(15);

  Rng& rng_;
  std::optional<uint32_t> challenge_;
  std::string clone_;
  TimePoint heard_;
};

}  // namespace covey
