// RelayPort: takes TCP connections on the gossip port, for tunnels and exchanges, and those of
// other listeners. It has a thread of its own, so that a relay whose disk stalls does not cut other
// nodes off.
#pragma once

#include <future>
#include <list>

#include "peer/relay/exchanges.h"
#include "peer/relay/tunnels.h"

namespace covey {

// Connections of one listener that have not said yet what they are for. A further one closes the
// oldest, so strangers who hold connections open do not keep members out.
inline constexpr size_t kStrangersMax = 64;

class RelayPort {
 public:
  RelayPort() : loop_("relay") {}
  // REQUIRES: every Entrance is gone.
  ~RelayPort() { stop(); }

  void start() { loop_.start(); }
  // Without it this node only dials. REQUIRES: started. Errors: kUnavailable.
  Status listen(const Address& address);
  uint16_t port() const { return port_; }  // 0: it does not listen
  // Reads what a connection is for, and passes it on. It runs on the port's thread, and its socket
  // may be closed to make room.
  using Greeter = std::function<Task<void>(SocketRef socket, TimePoint deadline)>;
  // Takes the connections of this listening descriptor, too. REQUIRES: started.
  void accept(int fd, Greeter greet);
  // Connects to a box that waits for it, and serves that connection like one that came in.
  void visit(Address box);
  // Closes all connections. No callback runs afterwards.
  void stop();

  Tunnels& tunnels() { return tunnels_; }
  Exchanges& exchanges() { return exchanges_; }

 private:
  struct Listener {
    Greeter greet;
    std::list<SocketRef> strangers = {};  // the oldest first
  };
  Task<void> take_connections(SocketRef socket, Listener& listener);
  Task<void> connect(Address box);
  Task<void> serve(SocketRef socket, Listener& listener);
  Task<void> greet_for_relay(SocketRef socket, TimePoint deadline);
  Task<void> end(std::promise<void>& ended);

  UvLoop loop_;
  Sockets sockets_{loop_};
  Scope scope_;
  Tunnels tunnels_{loop_, sockets_, scope_};
  Exchanges exchanges_{loop_, sockets_, scope_};
  // The first one is for tunnels and exchanges.
  std::list<Listener> listeners_{{std::bind_front(&RelayPort::greet_for_relay, this)}};
  uint16_t port_ = 0;
};

}  // namespace covey
