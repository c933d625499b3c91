// Tunnels: byte pipes between two sockets that show the same ticket.
//
// A tunnel leads from a caller in one node to the socket for calls in another one. The second node
// dials it, and a relay may stand in between. Each of these nodes joins two sockets:
//
//   caller:  its entrance      + the connection to the relay, or from the callee
//   relay:   from the caller   + from the callee
//   callee:  to relay or caller + its own local socket for calls
//
// Any thread, unless said otherwise.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <mutex>

#include "base/core/ids.h"
#include "base/os/uv_socket.h"

namespace covey {

// A connection to the port begins with this byte and a ticket.
inline constexpr char kTunnelMark = 'T';
inline constexpr size_t kTicketBytes = 16;
inline constexpr Duration kTunnelOpensWithin = std::chrono::seconds(6);
// Above the interval of gRPC's keepalive pings.
inline constexpr Duration kTunnelIdleMax = std::chrono::minutes(5);
// A busy pair of nodes takes three: for its stream, for bodies in TLS, and for sealed blocks.
inline constexpr size_t kTunnelsMax = 384, kTunnelsOfNodeMax = 48;

// Random, good for one tunnel, and only sent through mutual TLS before it is used.
using Ticket = std::string;
Ticket new_ticket();
// A name for a local socket that nobody can guess.
Address new_local_address();

class Tunnels {
 public:
  // The three belong to the port's thread, and outlive this object.
  Tunnels(UvLoop& loop, Sockets& sockets, Scope& scope)
      : loop_(loop), sockets_(sockets), scope_(scope) {}

  // Both run on the port's thread.
  struct EntranceEvents {
    std::function<void(Ticket)> dialled;  // the other end of this tunnel is wanted
    // It did not come. `why` is empty if dial() was not tried.
    std::function<void(std::string why)> failed;
  };
  // A local socket. Each connection to it is the first end of a tunnel to `node`.
  struct Entrance {
    Address address;
    std::shared_ptr<void> keeps_open;  // the tunnels outlast it
  };
  // Errors: kUnavailable.
  Result<Entrance> open_entrance(NodeId node, EntranceEvents events);

  // As the relay: both ends will come to the port. Errors: kOverloaded.
  Status expect(Ticket ticket, NodeId asker);
  // As the caller: the second end is a connection to this relay.
  void dial(Ticket ticket, Address relay);
  // As the callee: connects `port` of `asker` with the local socket `server`.
  void answer(Ticket ticket, NodeId asker, Address port, Address server);
  void cancel(Ticket ticket);
  // A connection to the port has shown this ticket. The port's thread only.
  void arrive(const Ticket& ticket, SocketRef socket);

  // Ends the tunnels that still wait for an end. The port's thread only.
  void cancel_all();

  uint64_t relayed_bytes() const { return relayed_bytes_; }

 private:
  struct Waiting {
    std::vector<SocketRef> ends;
    Event settled;
    std::optional<std::string> failure = "";  // nullopt: cancelled
  };
  bool reserve(const NodeId& node);
  Task<void> take_callers(SocketRef listener, NodeId node, EntranceEvents events);
  Task<void> run(Ticket ticket, NodeId node, bool relays, std::function<void(std::string)> failed);
  Task<void> connect(Ticket ticket, Address address);
  Task<void> copy(SocketRef from, SocketRef to, bool relays);
  void give_up(const Ticket& ticket, std::optional<std::string> failure);

  UvLoop& loop_;
  Sockets& sockets_;
  Scope& scope_;
  std::map<Ticket, Waiting*> waiting_;
  std::atomic<uint64_t> relayed_bytes_ = 0;
  std::mutex mutex_;
  std::multiset<NodeId> reserved_;  // once for each tunnel; guarded by mutex_
};

}  // namespace covey
