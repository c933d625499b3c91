// What gossip knows of a node.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/async/clock.h"
#include "base/async/net.h"
#include "base/core/codec.h"
#include "base/core/ids.h"
#include "gossip/swim/node_role.h"

namespace covey {

enum class MemberState : uint8_t { kAlive = 0, kSuspect = 1, kDead = 2, kLeft = 3 };
inline const char* state_name(MemberState state) {
  constexpr const char* kNames[] = {"alive", "suspect", "dead", "left"};
  return kNames[static_cast<uint8_t>(state) & 3];
}

// An update has to fit into a datagram, so it names other members by the start of their ids.
inline constexpr size_t kDistancesMax = 32;
inline uint32_t id_prefix(const NodeId& id) { return Reader(id.view()).u32(); }

// Limits of MemberMeta::hosts. With a port, a host also has to fit into an invitation.
inline constexpr size_t kMemberHostsMax = 8, kMemberHostBytesMax = 58;
// A node's first incarnation is the number of its start, shifted by so many bits.
inline constexpr int kBootIncarnationBits = 20;

// What a node says of itself. An unspecified host (empty, 0.0.0.0, ::) means: where its datagrams
// come from.
struct MemberMeta {
  std::string name;
  std::string zone;
  std::string version;
  uint32_t level = 1;  // the highest that its release knows (proto/protocol.h)
  Address gossip;
  Address rpc;
  Address s3;
  uint64_t capacity_bytes = 0;
  uint64_t free_bytes = 0;
  ClusterId cluster;           // zero: has not joined one
  uint32_t layout_epoch = 0;   // the adopted one
  uint64_t layout_digest = 0;  // of the adopted state's bytes
  // Round trips to the members that are far, in milliseconds by id_prefix(). Gossip measures them.
  std::map<uint32_t, uint16_t> distances;
  // Further names and addresses at which its ports may be reached.
  std::vector<std::string> hosts;
  NodeRole role = NodeRole::kData;  // that its settings ask for
  bool operator==(const MemberMeta&) const = default;
};

// What is said of one node. For one node the higher (incarnation, state) wins; only the node itself
// raises its incarnation.
struct MemberUpdate {
  NodeId id;
  uint64_t incarnation = 0;
  MemberState state = MemberState::kAlive;
  NodeId accuser;  // who suspects it; zero otherwise
  MemberMeta meta;
};

// As others see it. last_seen is this node's monotonic clock; rtt 0: never measured.
struct MemberView {
  NodeId id;
  MemberState state = MemberState::kAlive;
  TimePoint last_seen;
  Duration rtt{0};
  uint64_t incarnation = 0;
  MemberMeta meta;
  bool distant = false;         // it is at another site (config.h)
  uint64_t datagram_bytes = 0;  // that came from it over UDP, with headers
  // Of this node only: the name and address of another process that gossips under its id.
  std::string clone = {};
};

}  // namespace covey
