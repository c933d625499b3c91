// Routes: the ways to each node that there are now, and the set-up of tunnels for them. It also
// carries gossip. Loop thread only, except for GossipConnections.
#pragma once

#include <map>
#include <mutex>

#include "gossip/swim/connections.h"
#include "peer/grpc/route.h"
#include "peer/grpc/transport.h"
#include "peer/relay/relay_port.h"
#include "proto/peers.h"

namespace covey {

inline constexpr size_t kNodeAddressesMax = 16;

class Routes final : public PeerHandler, public GossipConnections {
 public:
  // The references outlive it. Tasks run in `scope`.
  Routes(Loop& loop, Clock& clock, Transport& transport, Peers& peers, Scope& scope)
      : loop_(loop), clock_(clock), transport_(transport), peers_(peers), scope_(scope) {}
  RelayPort& port() { return port_; }
  // Tunnels end here, so the node has to take calls here, too.
  const Address& local_server() const { return local_server_; }

  // The usual one first. False: nothing has changed.
  bool set_addresses(NodeId node, std::vector<Address> addresses);
  // This node's own stream to `node`. Null: there is none.
  void set_stream(NodeId node, std::shared_ptr<FrameStream> stream, PeerRoute route);
  // `node` has dialled this one.
  void add_incoming(NodeId node, std::shared_ptr<FrameStream> stream, bool tunnel);
  std::vector<PeerRoute> list(const NodeId& node) const;

  struct Opened {
    std::shared_ptr<void> entrance;  // of a tunnel
    Address address;                 // what is dialled: the node, or that entrance
    std::unique_ptr<PeerChannels> channels;
  };
  // Errors: kUnavailable.
  Result<Opened> open(const NodeId& node, const PeerRoute& route, const TlsMaterial& tls,
                      uint32_t protocol);
  // Why the last tunnel to the node did not open, if one was promised.
  std::string tunnel_failure(const NodeId& node) const;

  // `from` wants this node to dial a tunnel, and has said so on the stream that leads to `host`.
  void call_back(const NodeId& from, const std::string& host, std::string_view request);
  // PeerService::kRelay: a node asks for a tunnel to a third one.
  Task<Result<PeerMessage>> serve(NodeId from, PeerMessage request) override;

  void on_receive(std::function<void(Address, std::string)> receiver) override;
  GossipPath path(const NodeId& node) const override;
  void send(const NodeId& node, std::string datagram) override;
  void ask(Address to, std::string datagram) override;
  bool answer(const Address& to, std::string_view datagram) override;

 private:
  struct Incoming {
    std::weak_ptr<FrameStream> stream;
    bool tunnel = false;
  };
  struct Node {
    std::vector<Address> addresses;
    std::shared_ptr<FrameStream> stream;
    PeerRoute route;
    std::vector<Incoming> incoming;  // the newest last
    std::string tunnel_failure;
    bool is_dialled() const { return stream && !route.is_tunnel(); }
    std::vector<std::shared_ptr<FrameStream>> open_incoming(bool with_tunnels) const;
  };
  Node copy_of(const NodeId& node) const;
  bool ask_to_call_back(const NodeId& node, const Ticket& ticket);
  void want_tunnel(const NodeId& node, const PeerRoute& route, const Ticket& ticket);
  Task<void> ask_relay(NodeId node, NodeId relay, Ticket ticket);
  void note_failure(const NodeId& node, const PeerRoute& route, const std::string& why);

  Loop& loop_;
  Clock& clock_;
  Transport& transport_;
  Peers& peers_;
  Scope& scope_;
  RelayPort port_;
  const Address local_server_ = new_local_address();
  mutable std::mutex mutex_;
  std::map<NodeId, Node> nodes_;  // guarded by mutex_
};

}  // namespace covey
