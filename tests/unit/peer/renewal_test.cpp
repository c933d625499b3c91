// Other secrets while calls are under way; and whoever is not to be let in.
#include <atomic>
#include <memory>

#include "peer/grpc/grpc_peers.h"
#include "peer/grpc/library.h"
#include "peer/grpc/transport.h"
#include "tests/unit/test.h"

using namespace covey;
using namespace std::chrono_literals;

namespace {

struct Echo final : PeerHandler {
  int served = 0;
  Clock& clock;
  explicit Echo(Clock& clock) : clock(clock) {}
  Task<Result<PeerMessage>> serve(NodeId from, PeerMessage request) override {
    ++served;
    if (request.head == "slow") co_await clock.sleep(200ms);
    co_return std::move(request);
  }
};

struct RenewingNode {
  NodeIdentity identity = new_identity();
  Echo echo;
  int bulk_calls = 0;
  std::unique_ptr<GrpcPeers> peers;
  RenewingNode(UvLoop& loop, const SecretRing& secrets) : echo(loop) {
    PeersOptions options{loop, identity, secrets, {"127.0.0.1", 0}};
    peers = make_grpc_peers(std::move(options));
    peers->serve(PeerService::kRegister, echo);
    REQUIRE(peers->start().has_value());
  }
  Address address() const { return {"127.0.0.1", peers->port()}; }
  NodeId id() const { return peers->self(); }
};

// Returns why there was no answer; nothing when there was one.
Task<std::string> failure_of(RenewingNode& from, RenewingNode& to, bool bulk, std::string head,
                             Clock& clock) {
  PeerMessage message;
  message.head = std::move(head);
  message.body_back = bulk;
  message.sealed = bulk && from.bulk_calls++ % 2 == 0;
  auto reply = co_await from.peers->call(to.id(), PeerService::kRegister, std::move(message),
                                         clock.after(20s));
  co_return reply ? std::string() : reply.error().message;
}

// Asks all the time, on both channels and the data connection.
Task<void> keep_asking(RenewingNode& from, RenewingNode& to, Clock& clock, bool& ending,
                       std::string& failures) {
  for (int turn = 0; !ending; ++turn) {
    const bool bulk = turn % 2;
    std::string failure = co_await failure_of(from, to, bulk, turn % 10 ? "quick" : "slow", clock);
    if (!failure.empty()) failures += failure + "\n";
    co_await clock.sleep(2ms);
  }
}

Task<void> rotate(RenewingNode& a, RenewingNode& b, SecretRing old_ring, ClusterSecret next,
                  Clock& clock) {
  a.peers->set_addresses(b.id(), {b.address()});
  b.peers->set_addresses(a.id(), {a.address()});
  while (!a.peers->connected(b.id()) || !b.peers->connected(a.id())) co_await clock.sleep(5ms);
  bool ending = false;
  std::string failures;
  Scope scope;
  scope.spawn(keep_asking(a, b, clock, ending, failures));
  scope.spawn(keep_asking(b, a, clock, ending, failures));
  SecretRing staged = old_ring.staged(next), active = staged.activated();
  for (const SecretRing& ring : {staged, active, active.settled_down()}) {
    REQUIRE(a.peers->set_secrets(ring).has_value());
    co_await clock.sleep(100ms);
    REQUIRE(b.peers->set_secrets(ring).has_value());
    // Whoever drops the old secret has to wait for connections that were made with it.
    while (!a.peers->renewed() || !b.peers->renewed()) co_await clock.sleep(5ms);
    co_await clock.sleep(100ms);
  }
  // Calls still go both ways.
  const int of_a = a.echo.served, of_b = b.echo.served;
  while (a.echo.served == of_a || b.echo.served == of_b) co_await clock.sleep(5ms);
  ending = true;
  co_await scope.join();
  EXPECT(failures == "");
}

Task<void> stop(RenewingNode& a, RenewingNode& b) {
  co_await a.peers->stop();
  co_await b.peers->stop();
}

// Dials `to` with these certificates; whether it was taken, and heard anything.
struct Dial {
  std::atomic<bool> up{false}, down{false};
  Transport transport;
  std::unique_ptr<PeerChannels> channels;
  std::shared_ptr<FrameStream> stream;
  Dial(UvLoop& loop, const TlsMaterial& tls, RenewingNode& to) : transport(loop) {
    channels = transport.dial(tls, to.id(), to.address(), kPeerProtocol);
    StreamEvents events;
    events.up = [this] { up = true; };
    events.frame = [](std::vector<wire::Entry>) {};
    events.down = [this](std::string, uint64_t) { down = true; };
    stream = channels->open_stream(std::move(events));
    wire::Entry entry;
    entry.set_id(1);
    entry.set_service(static_cast<uint32_t>(PeerService::kRegister));
    entry.set_head("let me in");
    (void)stream->append(entry);
    stream->flush();
  }
};

Task<void> until(std::atomic<bool>& flag, Clock& clock) {
  while (!flag) co_await clock.sleep(5ms);
}

Task<void> refused(UvLoop& loop, TlsMaterial tls, RenewingNode& to) {
  Dial dial(loop, tls, to);
  co_await until(dial.down, loop);
  EXPECT(to.echo.served == 0);
}

Task<void> taken(UvLoop& loop, TlsMaterial tls, RenewingNode& to) {
  Dial dial(loop, tls, to);
  co_await until(dial.up, loop);
  while (to.echo.served == 0) co_await loop.sleep(5ms);
  dial.stream->close();
  co_await until(dial.down, loop);
  to.echo.served = 0;
}

Task<void> refuse_strangers(UvLoop& loop, RenewingNode& to, ClusterSecret secret) {
  NodeIdentity member = new_identity(), liar = new_identity();
  liar.id = member.id;
  TlsMaterial good = *make_tls(member, secret);
  co_await taken(loop, good, to);
  Validity past, future;
  past.until_s = 1'000'000'000, future.from_s = 4'000'000'000;
  TlsMaterial other = *make_tls(member, ClusterSecret::random());
  TlsMaterial half = other;  // trusts us, but we do not trust it
  half.ca_certificates = good.ca_certificates, half.ca_keys = good.ca_keys;
  TlsMaterial expired = *make_tls(member, secret, past);
  TlsMaterial early = *make_tls(member, secret, future);
  TlsMaterial forged = *make_tls(liar, secret);
  co_await refused(loop, other, to);
  co_await refused(loop, half, to);
  co_await refused(loop, expired, to);
  co_await refused(loop, early, to);
  co_await refused(loop, forged, to);
  co_await to.peers->stop();
}

// A connection that was made with the old secret ends when that is no longer accepted.
Task<void> old_connection(UvLoop& loop, RenewingNode& to, ClusterSecret old_one,
                          ClusterSecret next) {
  TlsMaterial tls = *make_tls(new_identity(), old_one);
  Dial dial(loop, tls, to);
  co_await until(dial.up, loop);
  SecretRing staged = SecretRing(old_one).staged(next), active = staged.activated();
  REQUIRE(to.peers->set_secrets(staged).has_value());
  REQUIRE(to.peers->set_secrets(active).has_value());
  co_await loop.sleep(200ms);
  EXPECT_FALSE(dial.down);
  REQUIRE(to.peers->set_secrets(active.settled_down()).has_value());
  co_await until(dial.down, loop);
  int before = to.echo.served;
  TlsMaterial mixed = tls;  // it even trusts the new secret's certificate
  mixed.ca_certificates = make_tls(new_identity(), next)->ca_certificates;
  mixed.ca_keys = make_tls(new_identity(), next)->ca_keys;
  Dial again(loop, mixed, to);
  co_await until(again.down, loop);
  EXPECT(to.echo.served == before);
  co_await to.peers->stop();
}

}  // namespace

TEST_CASE("secrets are rotated without losing a call") {
  UvLoop loop("test");
  const GrpcLibrary grpc;
  SecretRing old_ring(ClusterSecret::random());
  RenewingNode a(loop, old_ring), b(loop, old_ring);
  run_task(loop, rotate(a, b, old_ring, ClusterSecret::random(), loop));
  run_task(loop, stop(a, b));
}

TEST_CASE("another secret, expired and forged certificates are refused before anything is parsed") {
  UvLoop loop("test");
  const GrpcLibrary grpc;
  ClusterSecret secret = ClusterSecret::random();
  RenewingNode to(loop, secret);
  run_task(loop, refuse_strangers(loop, to, secret));
}

TEST_CASE("connections with the old secret end with it") {
  UvLoop loop("test");
  const GrpcLibrary grpc;
  ClusterSecret old_one = ClusterSecret::random();
  RenewingNode to(loop, old_one);
  run_task(loop, old_connection(loop, to, old_one, ClusterSecret::random()));
}
