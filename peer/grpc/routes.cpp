#include "peer/grpc/routes.h"

#include <fmt/format.h>

#include "base/core/codec.h"
#include "base/core/node_names.h"

namespace covey {
namespace {

constexpr size_t kIncomingStreamsMax = 8;  // of one node; older ones are dead or draining

wire::Entry hint_entry(uint32_t service, std::string head) {
  wire::Entry entry;
  entry.set_kind(wire::Entry::TELL);
  entry.set_service(service);
  entry.set_head(std::move(head));
  return entry;
}

}  // namespace

std::vector<std::shared_ptr<FrameStream>> Routes::Node::open_incoming(bool with_tunnels) const {
  std::vector<std::shared_ptr<FrameStream>> streams;
  for (const Incoming& one : incoming)
    if (auto open = one.stream.lock(); open && open->is_open() && (with_tunnels || !one.tunnel))
      streams.push_back(std::move(open));
  return streams;
}

Routes::Node Routes::copy_of(const NodeId& node) const {
  const std::lock_guard lock(mutex_);
  const auto found = nodes_.find(node);
  return found == nodes_.end() ? Node() : found->second;
}

bool Routes::set_addresses(NodeId node, std::vector<Address> addresses) {
  if (addresses.size() > kNodeAddressesMax) addresses.resize(kNodeAddressesMax);
  const std::lock_guard lock(mutex_);
  return std::exchange(nodes_[node].addresses, addresses) != addresses;
}

void Routes::set_stream(NodeId node, std::shared_ptr<FrameStream> stream, PeerRoute route) {
  const std::lock_guard lock(mutex_);
  Node& known = nodes_[node];
  if (stream) known.tunnel_failure.clear();
  known.stream = std::move(stream), known.route = std::move(route);
}

void Routes::add_incoming(NodeId node, std::shared_ptr<FrameStream> stream, bool tunnel) {
  const std::lock_guard lock(mutex_);
  std::vector<Incoming>& incoming = nodes_[node].incoming;
  std::erase_if(incoming, [](const Incoming& one) { return one.stream.expired(); });
  if (incoming.size() >= kIncomingStreamsMax) incoming.erase(incoming.begin());
  incoming.push_back({stream, tunnel});
}

std::vector<PeerRoute> Routes::list(const NodeId& node) const {
  const Node known = copy_of(node);
  std::vector<PeerRoute> routes;
  for (const Address& address : known.addresses)
    routes.push_back({routes.empty() ? PeerRoute::Kind::kUsual : PeerRoute::Kind::kOther, address});
  if (port_.port() != 0 && !known.open_incoming(false).empty())
    routes.push_back({PeerRoute::Kind::kReverse});
  const std::lock_guard lock(mutex_);
  for (const auto& [id, relay] : nodes_)
    if (id != node && relay.is_dialled())
      routes.push_back({.kind = PeerRoute::Kind::kRelayed, .relay = id});
  return routes;
}

Result<Routes::Opened> Routes::open(const NodeId& node, const PeerRoute& route,
                                    const TlsMaterial& tls, uint32_t protocol) {
  if (!route.is_tunnel())
    return Opened{nullptr, route.address, transport_.dial(tls, node, route.address, protocol)};
  Tunnels::EntranceEvents events;
  events.dialled = [this, node, route](Ticket ticket) {
    loop_.post([this, node, route, ticket] { want_tunnel(node, route, ticket); });
  };
  events.failed = [this, node, route](std::string why) {
    loop_.post([this, node, route, why] { note_failure(node, route, why); });
  };
  TRY(Tunnels::Entrance entrance, port_.tunnels().open_entrance(node, std::move(events)));
  return Opened{std::move(entrance.keeps_open), entrance.address,
                transport_.dial(tls, node, entrance.address, protocol)};
}

void Routes::want_tunnel(const NodeId& node, const PeerRoute& route, const Ticket& ticket) {
  if (scope_.stop_requested()) return;
  if (route.kind == PeerRoute::Kind::kRelayed)
    scope_.spawn(ask_relay(node, route.relay, ticket));
  else if (!ask_to_call_back(node, ticket))
    port_.tunnels().cancel(ticket);
}

// Nobody knows which of the node's streams still lead to it, so all of them get the request.
bool Routes::ask_to_call_back(const NodeId& node, const Ticket& ticket) {
  std::string request = ticket;
  Writer(request).u16(port_.port());
  const auto streams = copy_of(node).open_incoming(false);
  for (const auto& stream : streams) stream->send_now(hint_entry(kCallBackService, request));
  return !streams.empty();
}

void Routes::call_back(const NodeId& from, const std::string& host, std::string_view request) {
  Reader reader(request);
  const Ticket ticket(reader.raw(kTicketBytes));
  const uint16_t port = reader.u16();
  if (reader.ok()) port_.tunnels().answer(ticket, from, {host, port}, local_server_);
}

Task<void> Routes::ask_relay(NodeId node, NodeId relay, Ticket ticket) {
  PeerMessage request;
  request.head = std::string(node.view()) + ticket;
  const auto answer = co_await peers_.call(relay, PeerService::kRelay, std::move(request),
                                           clock_.after(kTunnelOpensWithin));
  const Node known = copy_of(relay);
  if (!answer || !known.is_dialled()) co_return port_.tunnels().cancel(ticket);
  port_.tunnels().dial(ticket, {known.route.address.host, Reader(answer->head).u16()});
}

Task<Result<PeerMessage>> Routes::serve(NodeId from, PeerMessage request) {
  Reader reader(request.head);
  const auto id = NodeId::from_bytes(reader.raw(NodeId::kSize));
  const Ticket ticket(reader.raw(kTicketBytes));
  if (!id || !reader.ok()) co_return fail(ErrorCode::kInvalid, "malformed tunnel request");
  const NodeId node{*id};
  if (port_.port() == 0 || copy_of(node).open_incoming(false).empty())
    co_return fail(ErrorCode::kUnavailable, "this node cannot relay to " + node_name(node));
  CO_TRY_STATUS(port_.tunnels().expect(ticket, from));
  ask_to_call_back(node, ticket);
  PeerMessage answer;
  Writer(answer.head).u16(port_.port());
  co_return answer;
}

void Routes::note_failure(const NodeId& node, const PeerRoute& route, const std::string& why) {
  std::string text;
  if (route.kind == PeerRoute::Kind::kReverse)
    text = fmt::format(
        "requested a reverse connection to TCP port {} on this node, but the remote node did not "
        "connect",
        port_.port());
  else if (why.empty())
    text = fmt::format(
        "requested a connection to the gossip port (TCP) of {}, but the remote node did not "
        "connect",
        node_name(route.relay));
  else
    text = fmt::format("cannot connect to the gossip port (TCP) of relay {}: {}",
                       node_name(route.relay), why);
  const std::lock_guard lock(mutex_);
  nodes_[node].tunnel_failure = std::move(text);
}

std::string Routes::tunnel_failure(const NodeId& node) const {
  return copy_of(node).tunnel_failure;
}

void Routes::on_receive(std::function<void(Address, std::string)> receiver) {
  port_.exchanges().receiver = receiver;
  transport_.on_gossip([receiver](std::string datagram) { receiver({}, std::move(datagram)); });
}

GossipPath Routes::path(const NodeId& node) const {
  const Node known = copy_of(node);
  if (!known.stream) return {};
  return {known.route.is_tunnel(),
          known.route.kind == PeerRoute::Kind::kOther ? known.route.address.host : ""};
}

void Routes::send(const NodeId& node, std::string datagram) {
  const Node known = copy_of(node);
  auto streams = known.open_incoming(true);
  if (known.stream) streams.push_back(known.stream);  // its link notices when it is dead
  if (!streams.empty()) streams.back()->send_now(hint_entry(kGossipService, std::move(datagram)));
}

void Routes::ask(Address to, std::string datagram) {
  port_.exchanges().ask(std::move(to), std::move(datagram));
}

bool Routes::answer(const Address& to, std::string_view datagram) {
  return port_.exchanges().answer(to, datagram);
}

}  // namespace covey
