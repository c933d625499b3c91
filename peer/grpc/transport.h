// What the loop side of the peers (link.h, grpc_peers.h) needs of gRPC, without naming a gRPC type.
// Every callback runs on the loop; every function here is called on the loop.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/async/clock.h"
#include "base/async/loop.h"
#include "base/async/net.h"
#include "base/async/task.h"
#include "base/core/blob.h"
#include "base/core/ids.h"
#include "base/core/limits.h"
#include "base/core/result.h"
#include "peer/identity/identity.h"
#include "proto/bulk_message.h"

namespace covey {

// A frame is closed at this size; an entry larger than it is a frame of its own.
inline constexpr size_t kStreamFrameBytes = 1 * kMiB;
// What may wait for one peer's stream. Beyond it calls are refused and hints are dropped.
inline constexpr size_t kStreamQueueBytesMax = 16 * kMiB;
// Above the largest message plus its envelope.
inline constexpr int kGrpcMessageBytesMax = 40 * kMiB;

// A request for this service gets an empty reply. Earlier releases answer it with an error.
inline constexpr uint32_t kPingService = 255;
// Hints that either end of a stream may send, and that earlier releases ignore.
inline constexpr uint32_t kGossipService = 254;    // a sealed datagram
inline constexpr uint32_t kCallBackService = 253;  // from the called end: a ticket and a u16 port
// Asks for a data connection. The request is one byte, 1 if the caller has AES instructions.
// Earlier releases answer with an error.
inline constexpr uint32_t kDataService = 252;
using GossipReceiver = std::function<void(std::string datagram)>;  // runs on any thread

// One end of a long-lived stream. Entries wait until the frame before them has been written.
class FrameStream {
 public:
  virtual ~FrameStream() = default;
  // Queues an entry; it leaves with the next flush, or with the frame under way. kOverloaded above
  // kStreamQueueBytesMax.
  virtual Status append(const wire::Entry& entry) = 0;
  // What is queued leaves within a few turns of the loop, with the entries that these turns add.
  virtual void flush() = 0;
  // Writes the entry without the loop. This and is_open() may be called on any thread.
  virtual void send_now(const wire::Entry& entry) = 0;
  virtual bool is_open() = 0;
  // Ends the stream; nothing queued is sure to leave. Its down() still comes.
  virtual void close() = 0;
};

struct StreamEvents {
  std::function<void()> up;  // the peer accepted the stream and is the node we dialled
  std::function<void(std::vector<wire::Entry>)> frame;
  // The stream ended. Requests with ids <= `sent_through` may have reached the peer, others have
  // certainly not. No callback follows this one.
  std::function<void(std::string why, uint64_t sent_through)> down;
};

// A bulk call under way.
class BulkCall {
 public:
  virtual ~BulkCall() = default;
  virtual void cancel() = 0;  // `done` still comes
};

// The channels to one peer at one address.
class PeerChannels {
 public:
  virtual ~PeerChannels() = default;
  virtual std::shared_ptr<FrameStream> open_stream(StreamEvents events) = 0;
  // `done` gets kTimeout when the transport failed or gave up.
  virtual std::shared_ptr<BulkCall> call(BulkMessage request, Duration timeout,
                                         std::function<void(Result<BulkMessage>)> done) = 0;
};

// What the listening side hands up.
struct ServerEvents {
  std::function<void(std::shared_ptr<FrameStream> stream, NodeId from, bool tunnel)> opened;
  // A frame from `from`; replies go to `stream`.
  std::function<void(std::shared_ptr<FrameStream> stream, NodeId from, std::vector<wire::Entry>)>
      frame;
  // A bulk request; `reply` may be called from the loop once, at any later time.
  std::function<void(NodeId from, BulkMessage request, std::function<void(BulkMessage)> reply)>
      bulk;
};
class PeerServer {
 public:
  virtual ~PeerServer() = default;
  // Takes a connection whose TLS handshake is still unread. Any thread.
  virtual void adopt(int fd) = 0;
  // From now on handshakes use these, and nothing is taken from connections whose certificate they
  // do not trust: their streams end.
  virtual void renew(const TlsMaterial& tls) = 0;
  // Ends every stream and call, and waits until the loop has let go of their `stream` and `reply`.
  // Call it before destruction.
  virtual Task<void> stop() = 0;
};

class Poller;

// gRPC for one node. It outlives its channels and its server.
class Transport {
 public:
  explicit Transport(Loop& loop);
  // REQUIRES: every stream is down, every bulk call is done, and the server has stopped.
  ~Transport();

  // REQUIRES: before dial() and serve().
  void on_gossip(GossipReceiver receiver);
  // `address` may be the local entrance of a tunnel (base/os/uv_socket.h).
  std::unique_ptr<PeerChannels> dial(const TlsMaterial& tls, NodeId peer, const Address& address,
                                     uint32_t protocol);
  std::unique_ptr<PeerServer> serve(const TlsMaterial& tls, uint32_t protocol, ServerEvents events);

 private:
  Loop& loop_;
  std::unique_ptr<Poller> poller_;
};

}  // namespace covey
