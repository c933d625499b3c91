// Nodes that cannot be dialled, and the port through which they are reached.
#include <fmt/format.h>

#include "base/core/limits.h"
#include "peer/grpc/grpc_peers.h"
#include "peer/grpc/library.h"
#include "tests/unit/test.h"

using namespace covey;
using namespace std::chrono_literals;

namespace {

const ClusterSecret kSitesSecret = ClusterSecret::random();
const Address kClosedPort{"127.0.0.1", 1};

struct Site final : PeerHandler {
  std::unique_ptr<GrpcPeers> peers;
  std::atomic<int> datagrams = 0;
  explicit Site(UvLoop& loop) {
    PeersOptions options{loop, new_identity(), kSitesSecret, {"127.0.0.1", 0}};
    options.relay_listen = options.listen;
    peers = make_grpc_peers(std::move(options));
    peers->serve(PeerService::kRegister, *this);
    peers->gossip().on_receive([this](Address from, std::string datagram) {
      if (datagram == "question") peers->gossip().answer(from, "answer");
      ++datagrams;
    });
    REQUIRE(peers->start().has_value());
  }
  Task<Result<PeerMessage>> serve(NodeId from, PeerMessage request) override {
    request.head = from.hex();
    co_return request;
  }
  NodeId id() const { return peers->self(); }
  Address address() const { return {"127.0.0.1", peers->port()}; }
  Address relay() const { return {"127.0.0.1", peers->relay_port().port()}; }
  void knows(const Site& other, bool dials) const {
    peers->set_addresses(other.id(), {dials ? other.address() : kClosedPort});
  }
};

Task<void> until_route(Site& from, Site& to, PeerRoute::Kind kind, Clock& clock) {
  for (PeerPath path; !path.up || path.route->kind != kind; path = from.peers->path(to.id())) {
    from.peers->want(to.id());
    co_await clock.sleep(5ms);
  }
}

// The callee sees who calls, whoever stands between them.
Task<void> expect_echo(Site& from, Site& to, Clock& clock) {
  std::string bytes(kMiB, 'x');
  for (size_t i = 0; i < bytes.size(); i += 97) bytes[i] = static_cast<char>(i);
  PeerMessage request;
  request.body = Blob::own(bytes);
  // The first one takes TLS, and the last one a data connection.
  for (const uint64_t before = from.peers->data_bytes(); from.peers->data_bytes() == before;) {
    const auto reply =
        co_await from.peers->call(to.id(), PeerService::kRegister, request, clock.after(60s));
    REQUIRE(reply.has_value());
    EXPECT(reply->head == from.id().hex());
    EXPECT(reply->body.view() == bytes);
    request.sealed = true;
  }
  const int before = to.datagrams;
  from.peers->gossip().send(to.id(), "news");
  while (to.datagrams == before) co_await clock.sleep(1ms);
}

Task<void> through_tunnels(Site& open, Site& a, Site& b, Clock& clock) {
  for (const Site* hidden : {&a, &b}) hidden->knows(open, true), open.knows(*hidden, false);
  a.knows(b, false), b.knows(a, false);
  co_await until_route(open, a, PeerRoute::Kind::kReverse, clock);
  co_await expect_echo(open, a, clock);
  co_await until_route(a, b, PeerRoute::Kind::kRelayed, clock);
  EXPECT(a.peers->path(b.id()).route->relay == open.id());
  EXPECT(a.peers->gossip().path(b.id()).tunnel);
  co_await expect_echo(a, b, clock);
  EXPECT(open.peers->relay_port().tunnels().relayed_bytes() > 2 * kMiB);

  const uint64_t relayed = a.peers->connection(b.id());
  a.peers->set_addresses(b.id(), std::vector{kClosedPort, b.address()});
  co_await until_route(a, b, PeerRoute::Kind::kOther, clock);
  EXPECT(a.peers->connection(b.id()) != relayed);
  co_await open.peers->stop();
  co_await until_route(b, a, PeerRoute::Kind::kReverse, clock);
  co_await expect_echo(b, a, clock);
  co_await a.peers->stop();
  co_await b.peers->stop();
}

Task<Result<PeerMessage>> ask_for_tunnel(Site& from, Site& relay, std::string head, Clock& clock) {
  PeerMessage request;
  request.head = std::move(head);
  co_return co_await from.peers->call(relay.id(), PeerService::kRelay, std::move(request),
                                      clock.after(60s));
}

Task<void> refusals_of_relay(Site& open, Site& a, Site& b, Clock& clock) {
  a.knows(open, true);
  co_await until_route(a, open, PeerRoute::Kind::kUsual, clock);
  auto answer = co_await ask_for_tunnel(a, open, "short", clock);
  EXPECT(answer.is(ErrorCode::kInvalid));
  const std::string to_b = std::string(b.id().view()) + Ticket(kTicketBytes, 't');
  answer = co_await ask_for_tunnel(a, open, to_b, clock);
  EXPECT(answer.is(ErrorCode::kUnavailable));
  Tunnels& tunnels = open.peers->relay_port().tunnels();
  size_t taken = 0;
  while (taken < kTunnelsMax && tunnels.expect(fmt::format("{:16}", taken), a.id())) ++taken;
  EXPECT((taken >= kTunnelsOfNodeMax && taken < kTunnelsMax));
  EXPECT(tunnels.expect(Ticket(kTicketBytes, 'b'), b.id()).has_value());
  for (Site* site : {&open, &a, &b}) co_await site->peers->stop();
}

Task<void> questions_over_tcp(Site& open, Site& a, Clock& clock) {
  EXPECT(!open.peers->gossip().answer(a.relay(), "nobody has asked"));
  a.peers->gossip().ask(open.relay(), "question");
  while (a.datagrams == 0) co_await clock.sleep(1ms);
  EXPECT(open.datagrams == 1);
  co_await open.peers->stop();
  co_await a.peers->stop();
}

Task<void> expect_closed(Sockets& sockets, Address port, std::string bytes, Clock& clock) {
  const auto socket = co_await sockets.connect(port, clock.after(60s));
  REQUIRE(socket.has_value());
  (void)co_await (*socket)->write(bytes, clock.after(60s));
  const auto answer = co_await (*socket)->read(1, clock.after(60s));
  EXPECT(answer.is(ErrorCode::kUnavailable));
}

Task<void> strangers_at(Address port, Sockets& sockets, UvLoop& loop) {
  for (const std::string& bytes :
       {std::string("GET / HTTP/1.1\r\n\r\n"), kTunnelMark + Ticket(kTicketBytes, 'x'),
        kExchangeMark + std::string("\xff\xff")})
    co_await expect_closed(sockets, port, bytes, loop);
  std::vector<SocketRef> silent;
  for (size_t i = 0; i <= kStrangersMax; ++i) {
    auto socket = co_await sockets.connect(port, loop.after(60s));
    silent.push_back(socket.value());
  }
  const auto answer = co_await silent.front()->read(1, loop.after(60s));
  EXPECT(answer.is(ErrorCode::kUnavailable));
}

}  // namespace

TEST_CASE("nodes that only dial out are reached through tunnels, until a better route opens") {
  UvLoop loop("test");
  const GrpcLibrary grpc;
  Site open(loop), a(loop), b(loop);
  run_task(loop, through_tunnels(open, a, b, loop));
}

TEST_CASE("a relay refuses bad requests, unknown nodes and too many tunnels of one node") {
  UvLoop loop("test");
  const GrpcLibrary grpc;
  Site open(loop), a(loop), b(loop);
  run_task(loop, refusals_of_relay(open, a, b, loop));
}

TEST_CASE("a datagram and its answer cross over TCP") {
  UvLoop loop("test");
  const GrpcLibrary grpc;
  Site open(loop), a(loop);
  run_task(loop, questions_over_tcp(open, a, loop));
}

TEST_CASE("the relay port closes connections without a ticket, and the oldest of too many") {
  RelayPort port;
  port.start();
  REQUIRE(port.listen({"127.0.0.1", 0}).has_value());
  UvLoop loop("stranger");
  Sockets sockets(loop);
  run_task(loop, strangers_at({"127.0.0.1", port.port()}, sockets, loop));
}
