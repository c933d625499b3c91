#include "gossip/swim/clone_watch.h"

#include <algorithm>

namespace covey {

std::vector<std::string> CloneWatch::hear(TimePoint now, const Address& from,
                                          const GossipMessage& message, const MemberUpdate& self) {
  const auto update = std::ranges::find(message.updates, self.id, &MemberUpdate::id);
  if (update == message.updates.end()) return {};
  // A node also receives its own broadcasts, and may be among its own seeds. A clone differs from
  // such an echo in its name or its addresses.
  const MemberMeta &own = self.meta, &other = update->meta;
  if (other.name == own.name && other.gossip == own.gossip && other.hosts == own.hosts) return {};

  std::vector<std::string> replies;
  auto reply = [&](GossipKind kind, uint32_t sequence) {
    replies.push_back(encode_gossip({kind, sequence, self.id, {}, {}}, {encode_update(self)}));
  };
  switch (message.kind) {
    case GossipKind::kPushPull:
      reply(GossipKind::kPush, 0);  // so that the clone checks, too
      [[fallthrough]];
    case GossipKind::kPush:
      if (!challenge_) challenge_ = static_cast<uint32_t>(rng_.next());
      reply(GossipKind::kPing, *challenge_);
      break;
    case GossipKind::kPing:
      if (message.target == self.id) reply(GossipKind::kAck, message.sequence);
      break;
    case GossipKind::kAck:
      if (challenge_ != message.sequence) break;
      challenge_.reset();
      clone_ = other.name + " at " + from.str(), heard_ = now;
      break;
    default: break;
  }
  return replies;
}

}  // namespace covey
