// Peers: how one node calls another. peer/grpc implements it over mutual TLS, tests/sim over a
// simulated network. No gRPC type appears here.
#pragma once

#include <cstdint>
#include <string>

#include "base/async/clock.h"
#include "base/async/task.h"
#include "base/core/blob.h"
#include "base/core/ids.h"
#include "base/core/result.h"

namespace covey {

// The part of a node that answers a call. The numbers never change.
enum class PeerService : uint8_t {
  kRegister = 1,    // ballots, reads, ranges: store/register
  kControl = 2,     // control tables: store/table
  kBlock = 3,       // blocks: store/block
  kLayout = 4,      // layout register, join, epochs: node
  kAdmin = 5,       // status collection: node
  kSync = 6,        // comparing replicas: store/sync
  kOrphans = 7,     // blocks that no row names: store/sync
  kWitness = 8,     // disks that forgot acknowledged writes: cluster/amnesia
  kSecrets = 9,     // rotation of the cluster secret: node
  kAvailable = 10,  // rows of available buckets: store/merged
  kUsage = 11,      // what buckets hold: store/sync
  kEvents = 12,     // queues, watchers and reports of event streams: features/events/core
  kLink = 13,       // reports of links: features/replication/core
  kErasure = 14,    // who has its column of a coded version: store/erasure
  kRelay = 15,      // tunnels between nodes that cannot dial each other: peer/grpc
  kSlowDisks = 16,  // news of a disk that is slow: cluster/layout
};
inline constexpr size_t kPeerServicesMax = 32;

// A message: a small head (serialized by the service's own encoding) and, for blocks, a body that
// is never copied.
struct PeerMessage {
  std::string head;
  Blob body;
  bool body_back = false;  // in a request: the answer will have a body
  // In a request: its body and the answer's are encrypted under a key that only members can know.
  bool sealed = false;
  // In a request: its small body, or the answer's, takes the stream. That connection is always up
  // and has no backlog of blocks. The caller limits such bytes, because they delay ballots.
  bool express = false;
};

// Serves one PeerService on this node.
class PeerHandler {
 public:
  virtual ~PeerHandler() = default;
  // The handshake has proved that the request comes from `from`. The caller gets the code and the
  // message of a returned Error.
  virtual Task<Result<PeerMessage>> serve(NodeId from, PeerMessage request) = 0;
};

class Peers {
 public:
  virtual ~Peers() = default;
  virtual NodeId self() const = 0;

  // Calls `service` on `to`. Messages without a body share frames on one long-lived stream per
  // peer. A message with a body, or whose answer has one, is a call of its own on another channel,
  // so that a block delays neither a ballot nor a ping. A call to self() reaches the local handler
  // without the network. Errors: kTimeout (deadline passed: the peer may or may not have acted),
  // kUnavailable (certainly not delivered), kOverloaded (queue to that peer is full), or what the
  // handler returned. A request may arrive twice or late: each service has to tolerate that
  // (store/register does it by the numbers of its proposals).
  // REQUIRES: head <= kPeerMessageBytesMax, body <= kBlockBytesMax.
  virtual Task<Result<PeerMessage>> call(NodeId to, PeerService service, PeerMessage request,
                                         TimePoint deadline) = 0;

  // The number of the current connection to `to`; 0: there is none. Every new connection has
  // another number, so all calls under one number reach the same process.
  virtual uint64_t connection(NodeId to) const = 0;

  // Sends a hint, which gets no answer and may get lost, with the next frame (within about 20 ms).
  virtual void tell(NodeId to, PeerService service, std::string head) = 0;

  // Registers the local handler, before the first message arrives. The handler outlives all calls.
  virtual void serve(PeerService service, PeerHandler& handler) = 0;
};

}  // namespace covey
