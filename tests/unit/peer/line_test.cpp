// What somebody on the line between two nodes sees, and what becomes of changed frames.
#include <sys/socket.h>

#include "peer/data/data_server.h"
#include "peer/grpc/grpc_peers.h"
#include "peer/grpc/library.h"
#include "tests/unit/test.h"

using namespace covey;
using namespace std::chrono_literals;

namespace {

const ClusterSecret kDataSecret = ClusterSecret::random();

struct DataNode final : PeerHandler {
  std::unique_ptr<GrpcPeers> peers;
  std::vector<std::string> served;  // the bodies
  DataNode(UvLoop& loop, bool has_aes, bool data_connections = true) {
    PeersOptions options{loop, new_identity(), kDataSecret, {"127.0.0.1", 0}};
    options.has_aes = has_aes, options.data_connections = data_connections;
    peers = make_grpc_peers(std::move(options));
    peers->serve(PeerService::kBlock, *this);
    REQUIRE(peers->start().has_value());
  }
  Task<Result<PeerMessage>> serve(NodeId, PeerMessage request) override {
    served.emplace_back(request.body.view());
    co_return request;
  }
};

// The line from `a` to `b`, which records what crosses it.
struct TappedLine {
  TappedLine(UvLoop& the_loop, DataNode& from, DataNode& to) : loop(the_loop), a(from), b(to) {}

  Task<void> open() {
    const int fd = listen_on({"127.0.0.1", 0}).value();
    a.peers->set_addresses(b.peers->self(), {{"127.0.0.1", local_port(fd)}});
    scope.spawn(take_callers(sockets.adopt(fd)));
    while (!a.peers->connected(b.peers->self())) co_await loop.sleep(1ms);
  }
  Task<void> close() {
    co_await a.peers->stop();
    co_await b.peers->stop();
    sockets.close_all();
    co_await scope.join();
  }
  Task<Result<SocketRef>> dial() {
    return sockets.connect({"127.0.0.1", b.peers->port()}, loop.after(60s));
  }
  Task<void> take_callers(SocketRef listener) {
    for (;;) {
      const auto caller = co_await listener->accept();
      if (!caller) co_return;
      const auto callee = co_await dial();
      if (!callee) continue;
      scope.spawn(copy(*caller, *callee, there.emplace_back()));
      scope.spawn(copy(*callee, *caller, back.emplace_back()));
    }
  }
  Task<void> copy(SocketRef from, SocketRef to, std::string& seen) {
    for (std::string buffer(kMiB, '\0');;) {
      const auto size = co_await from->read_some(buffer, loop.after(1h));
      if (!size) break;
      std::string piece = buffer.substr(0, *size);
      seen += piece, ++pieces;
      if (change) change(piece);
      const Status written = co_await to->write(piece, loop.after(1h));
      if (!written) break;
    }
    from->close(), to->close();
  }

  Task<bool> echoes(std::string body, bool sealed) {
    const PeerMessage request{"the name of a key", Blob::own(body), false, sealed};
    const auto reply =
        co_await a.peers->call(b.peers->self(), PeerService::kBlock, request, loop.after(60s));
    co_return reply && reply->head == request.head && reply->body.view() == body;
  }
  Task<void> await_data_connection() {
    const uint64_t before = a.peers->data_bytes();
    while (a.peers->data_bytes() == before) {
      const bool echoed = co_await echoes("first", true);
      REQUIRE(echoed);
    }
  }
  static bool has(const std::list<std::string>& streams, const std::string& text) {
    return std::ranges::any_of(streams,
                               [&](const auto& one) { return one.find(text) != one.npos; });
  }
  bool shows(const std::string& text) const { return has(there, text) || has(back, text); }

  UvLoop& loop;
  DataNode &a, &b;
  Sockets sockets{loop};
  Scope scope;
  std::list<std::string> there, back;  // one for each connection
  size_t pieces = 0;
  std::function<void(std::string& piece)> change;
};

Task<void> echo_block(TappedLine& line, char filling) {
  const bool echoed = co_await line.echoes(std::string(kMiB, filling), true);
  EXPECT(echoed);
}

Task<void> only_sealed_bodies_show(TappedLine& line) {
  co_await line.open();
  co_await line.await_data_connection();
  Scope all;
  for (char filling = 'a'; filling < 'q'; ++filling) all.spawn(echo_block(line, filling));
  co_await all.join();
  EXPECT(TappedLine::has(line.there, std::string(kMiB, 'p')));
  EXPECT(TappedLine::has(line.back, std::string(kMiB, 'p')));
  const bool echoed = co_await line.echoes("a block that is not encrypted", false);
  EXPECT(echoed);
  EXPECT(!line.shows("not encrypted"));
  EXPECT(!line.shows("the name of"));
  co_await line.close();
}

Task<void> nothing_shows(TappedLine& line) {
  co_await line.open();
  for (int i = 0; i < 20; ++i) {
    const bool echoed = co_await line.echoes("a sealed block", true);
    EXPECT(echoed);
  }
  EXPECT(!line.shows("a sealed block"));
  co_await line.close();
}

Task<void> changed_on_the_line(TappedLine& line) {
  co_await line.open();
  co_await line.await_data_connection();
  line.change = [](std::string& piece) {
    if (const size_t at = piece.find("good"); at != piece.npos) piece.replace(at, 4, "evil");
  };
  bool echoed = co_await line.echoes("a good block", true);
  EXPECT(!echoed);
  EXPECT(line.b.served.back() == "first");
  line.change = nullptr;
  echoed = co_await line.echoes("a good block", true);
  EXPECT(echoed);

  co_await line.await_data_connection();
  line.change = [](std::string& piece) {
    if (piece.find("once") != piece.npos) piece += piece;
  };
  (void)co_await line.echoes("only once", true);
  line.change = nullptr;
  const auto is_data = [](const std::string& one) { return one.starts_with(kDataMark); };
  const std::string recorded = *std::ranges::find_if(line.there, is_data);
  const auto again = co_await line.dial();
  (void)co_await (*again)->write(recorded, line.loop.after(60s));
  const auto answer = co_await (*again)->read(1, line.loop.after(60s));
  EXPECT(answer.is(ErrorCode::kUnavailable));
  EXPECT(std::ranges::count(line.b.served, "only once") == 1);
  co_await line.close();
}

Task<void> calls_and_hints(TappedLine& line) {
  co_await line.open();
  constexpr size_t kCalls = 200;
  const size_t before = line.pieces;
  const TimePoint began = line.loop.now();
  for (size_t i = 0; i < kCalls; ++i) {
    const bool echoed = co_await line.echoes("", false);
    EXPECT(echoed);
  }
  const size_t pieces = line.pieces - before;
  EXPECT(pieces >= 2 * kCalls);
#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)  // these link gRPC as it is
  // Its probes of the line's speed come by the clock.
  EXPECT(pieces < 2 * kCalls + 20 + 4 * static_cast<size_t>((line.loop.now() - began) / 50ms));
#endif
  // No reply opens the window for these, and together they are larger than it can be.
  for (size_t sent = 0; sent < 20'000; co_await line.loop.sleep(1ms))
    for (; sent < line.b.served.size() - kCalls + 2000 && sent < 20'000; ++sent)
      line.a.peers->tell(line.b.peers->self(), PeerService::kBlock, std::string(2000, 'h'));
  while (line.b.served.size() < kCalls + 20'000) co_await line.loop.sleep(1ms);
  co_await line.close();
}

Task<void> until_distrusted(UvLoop& loop, Sockets& sockets) {
  Scope scope;
  int served = 0;
  bool trusted = true;
  DataServer server(loop, sockets, scope, [&](NodeId, BulkMessage request, const auto& reply) {
    ++served, reply(std::move(request));
  });
  const DataGrant grant = *DataGrant::decode(*server.grant({}, false, [&] { return trusted; }));
  int ends[2];
  REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends) == 0);
  server.arrive(grant.ticket, ends[0]);
  const auto caller = std::make_shared<DataConnection>(loop, scope, sockets.adopt(ends[1]),
                                                       FrameCipher(false, grant.requests),
                                                       FrameCipher(false, grant.replies));
  caller->send({});
  for (int frames = 0; frames < 2; ++frames) {
    const auto frame = co_await caller->receive(loop.after(60s));
    REQUIRE(frame.has_value());
  }
  trusted = false;
  caller->send({});
  const auto refused = co_await caller->receive(loop.after(60s));
  EXPECT(refused.is(ErrorCode::kUnavailable));
  EXPECT(served == 1);
  co_await scope.join();
}

}  // namespace

TEST_CASE("a frame opens only unchanged, in its place, and in its direction") {
  for (const bool aes : {false, true}) {
    const DataGrant grant = DataGrant::random(aes);
    const std::string sizes = "12345678", body = "a body", blank = "entry" + std::string(16, '\0');
    std::string first = blank, second = blank;
    FrameCipher out(aes, grant.requests);
    out.seal(sizes, body, first), out.seal(sizes, body, second);
    const auto opens = [&](const FrameKey& key, std::string frame) {
      return FrameCipher(aes, key).open(frame.substr(0, 8), frame.substr(8, body.size()),
                                        std::span(frame).subspan(8 + body.size()));
    };
    const std::string frame = sizes + body + first;
    EXPECT(opens(grant.requests, frame));
    EXPECT(!opens(grant.replies, frame));
    EXPECT(!opens(grant.requests, sizes + body + second));
    for (size_t at = 0; at < frame.size(); ++at) {
      std::string changed = frame;
      changed[at] ^= 1;
      EXPECT(!opens(grant.requests, changed));
    }
  }
}

TEST_CASE("sealed bodies cross the line as they are, and nothing else does") {
  for (const bool second_has_aes : {false, true}) {
    UvLoop loop("test");
    const GrpcLibrary grpc;
    DataNode a(loop, true), b(loop, second_has_aes);
    TappedLine line(loop, a, b);
    run_task(loop, only_sealed_bodies_show(line));
  }
}

TEST_CASE("either node can keep sealed bodies in TLS") {
  for (const bool caller_refuses : {false, true}) {
    UvLoop loop("test");
    const GrpcLibrary grpc;
    DataNode a(loop, true, !caller_refuses), b(loop, true, caller_refuses);
    TappedLine line(loop, a, b);
    run_task(loop, nothing_shows(line));
  }
}

TEST_CASE("a changed frame, a repeated one and a repeated connection are not served") {
  UvLoop loop("test");
  const GrpcLibrary grpc;
  DataNode a(loop, true), b(loop, true);
  TappedLine line(loop, a, b);
  run_task(loop, changed_on_the_line(line));
}

TEST_CASE("a small call takes one packet each way, and hints alone do not close the window") {
  UvLoop loop("test");
  const GrpcLibrary grpc;
  DataNode a(loop, true), b(loop, true);
  TappedLine line(loop, a, b);
  run_task(loop, calls_and_hints(line));
}

TEST_CASE("a data connection serves only while its node is trusted") {
  UvLoop loop("test");
  const GrpcLibrary grpc;
  Sockets sockets(loop);
  run_task(loop, until_distrusted(loop, sockets));
}
