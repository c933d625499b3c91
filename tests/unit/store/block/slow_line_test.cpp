// Blocks between three sites on home lines, in simulated time.
#include "proto/protocol.h"
#include "tests/unit/store/block/block_cluster.h"

using namespace covey;
using namespace std::chrono_literals;

namespace {

constexpr uint64_t kMbit = 125'000;  // in bytes a second

struct HomeSites : BlockCluster {
  explicit HomeSites(uint64_t uplink, uint32_t level = kSlowLinesLevel) : BlockCluster(1) {
    auto layout = std::make_shared<LayoutState>(*nodes[0].topology.layout());
    layout->level = level;
    for (BlockMember& node : nodes) node.topology.adopt(layout), node.topology.delay = 60ms;
    net.faults.delay_min = net.faults.delay_max = 30ms;
    net.faults.uplink_bytes_per_second = uplink;
  }

  static BlockId block(uint8_t body, uint32_t index) {
    BlockId id{{}, index};
    id.version.bytes[0] = body;
    return id;
  }
  Lines& lines(size_t at) { return nodes[at].service->transfer().lines(); }
  double seconds_since(TimePoint then) const {
    return std::chrono::duration<double>(loop.now() - then).count();
  }
  uint64_t sent(size_t at) const { return net.sent_bytes(nodes[at].id); }

  Task<void> put_one(BlockId id, size_t size, PlaceInBody place, Status* failed) {
    Blob bytes = Blob::own(BlockNode::payload(id, size));
    const BlockOwner owner = BlockNode::owner(id);
    Status put = co_await nodes[0].service->put(kHome, id, owner, bytes, loop.after(50s), place);
    if (!put) *failed = put;
    if (place.on_sent) place.on_sent();
  }
  // As BodyWriter does on a slow line. Bodies are noted in `done` as they end.
  Task<void> put_body(uint8_t body, uint32_t blocks) {
    Scope puts;
    Status failed;
    for (uint32_t index = 0; index < blocks; ++index) {
      auto left = std::make_shared<Event>();
      PlaceInBody place{(blocks - 1 - index) * kBlockBytes, [left] { left->set(); }};
      puts.spawn(put_one(block(body, index), kBlockBytes, place, &failed));
      co_await left->wait();
    }
    co_await puts.join();
    if (failed) done.push_back(body);
  }
  bool everywhere(uint8_t body, uint32_t blocks) {
    for (uint32_t index = 0; index < blocks; ++index)
      for (size_t at = 0; at < nodes.size(); ++at)
        if (!holds(at, block(body, index))) return false;
    return true;
  }
  // The third site gets nothing of the body, and nobody sends it later.
  void put_without_third(uint8_t body, uint32_t blocks) {
    for (size_t at : {0, 1}) {
      for (uint32_t index = 0; index < blocks; ++index)
        REQUIRE(nodes[at].node.put_now(block(body, index), kBlockBytes));
    }
  }
  Task<void> repair(uint8_t body, uint32_t blocks) {
    for (uint32_t index = 0; index < blocks; ++index) {
      const BlockKey key{kHome, block(body, index)};
      auto copy = co_await nodes[2].service->transfer().fetch(nodes[0].id, key, loop.after(10s));
      REQUIRE(copy);
      EXPECT(copy->owner.key == BlockNode::owner(key.id).key);
      EXPECT(copy->payload.view() == BlockNode::payload(key.id, kBlockBytes));
    }
  }

  // The share of the uplink that `work` reaches with so many blocks.
  double share_of_uplink(uint32_t blocks, Task<void> work) {
    const TimePoint began = loop.now();
    loop.run(std::move(work));
    return blocks * kBlockBytes / seconds_since(began) /
           static_cast<double>(net.faults.uplink_bytes_per_second);
  }
  // As the queue of another program's upload: a delay that rises to 100 ms, and seldom vanishes.
  void add_foreign_queue() {
    net.one_way = [this, began = loop.now()](const NodeId& from, const NodeId&) -> Duration {
      return from == nodes[0].id ? std::min<Duration>((loop.now() - began) % 5s / 4, 100ms) : 0ms;
    };
  }

  std::vector<uint8_t> done;
};

}  // namespace

TEST_CASE("slow line: a body leaves its site once, fills the line, and keeps its queue short") {
  for (const uint64_t uplink : {2 * kMbit, 10 * kMbit, 100 * kMbit}) {
    CAPTURE(uplink);
    HomeSites sites(uplink);
    const uint32_t blocks = uplink > 10 * kMbit ? 64 : 8;
    const TimePoint began = sites.loop.now();
    Scope scope;
    scope.spawn(sites.put_body(1, blocks));
    std::vector<Duration> queue;
    for (; scope.running() > 0; sites.loop.run_for(50ms))
      queue.push_back(sites.net.queue_of(sites.nodes[0].id));
    REQUIRE(sites.done.size() == 1);
    const double bytes = blocks * kBlockBytes;
    EXPECT(bytes / sites.seconds_since(began) >= 0.8 * static_cast<double>(uplink));
    std::ranges::sort(queue);
    EXPECT(queue[queue.size() / 2] <= 50ms);
    sites.loop.run_for(120s);
    EXPECT(sites.everywhere(1, blocks));
    EXPECT(static_cast<double>(sites.sent(0)) <= 1.1 * bytes);
    for (BlockMember& node : sites.nodes) EXPECT(node.service->usage().copies_owed == 0);
  }
}

TEST_CASE("slow line: repair yields to a queue that others cause, and an upload does not") {
  HomeSites sites(20 * kMbit);
  sites.put_without_third(2, 2);
  sites.add_foreign_queue();
  EXPECT(sites.share_of_uplink(2, sites.repair(2, 2)) < 0.2);
  EXPECT(sites.share_of_uplink(40, sites.put_body(1, 40)) > 0.7);
  EXPECT(sites.done.size() == 1);
}

TEST_CASE("slow line: the router's queue is short again when the others have finished") {
  HomeSites sites(10 * kMbit);
  sites.add_foreign_queue();
  Scope scope;
  scope.spawn(sites.put_body(1, 64));
  Duration longest{0};
  for (int i = 0; i < 100; ++i, sites.loop.run_for(100ms))
    longest = std::max(longest, sites.net.queue_of(sites.nodes[0].id));
  EXPECT(longest < 1500ms);  // this router never drops a packet
  sites.net.one_way = nullptr;
  sites.loop.run_for(30s);
  EXPECT(scope.running() == 1);
  for (; scope.running() > 0; sites.loop.run_for(500ms))
    EXPECT(sites.net.queue_of(sites.nodes[0].id) <= 60ms);
}

TEST_CASE("slow line: a pause does not slow the next upload, and the link may shrink meanwhile") {
  HomeSites sites(1000 * kMbit);
  for (uint8_t body = 1; body <= 3; ++body) sites.loop.run(sites.put_body(body, 3));
  sites.loop.run_for(12s);
  const TimePoint began = sites.loop.now();
  sites.loop.run(sites.put_body(4, 3));
  EXPECT(sites.seconds_since(began) < 5 * 0.06);
  sites.loop.run_for(12s);
  sites.net.faults.uplink_bytes_per_second = 2 * kMbit;
  sites.loop.run(sites.put_body(5, 3));
  EXPECT(sites.done.size() == 5);
}

TEST_CASE("slow line: short bodies end first, equal ones in their order, and none waits too long") {
  HomeSites sites(10 * kMbit);
  Scope scope;
  for (uint8_t body = 1; body <= 6; ++body) scope.spawn(sites.put_body(body, body == 6 ? 2 : 8));
  Duration longest{0};
  for (; scope.running() > 0; sites.loop.run_for(100ms))
    longest = std::max(longest, sites.lines(0).load(LineWay::kOut).longest_wait);
  REQUIRE(sites.done.size() == 6);
  EXPECT(sites.done[0] == 6);
  EXPECT(std::max(sites.done[1], sites.done[2]) <= 3);
  EXPECT(longest <= 30s);
}

TEST_CASE("slow line: a small block passes the large ones") {
  HomeSites sites(2 * kMbit);
  Scope scope;
  for (uint8_t body = 1; body <= 3; ++body) scope.spawn(sites.put_body(body, 2));
  sites.loop.run_for(3s);
  const TimePoint began = sites.loop.now();
  EXPECT(sites.put(0, HomeSites::block(9, 0), 16 * kKiB));
  EXPECT(sites.seconds_since(began) < 0.5);
  sites.loop.run(scope.join());
}

TEST_CASE("slow line: a block may take longer than its deadline while pieces get through") {
  HomeSites sites(kMbit / 2);
  const TimePoint began = sites.loop.now();
  EXPECT(sites.put(0, HomeSites::block(1, 0), kBlockBytes));
  EXPECT(sites.seconds_since(began) > 15);
}

TEST_CASE("slow line: lost and doubled pieces do no harm") {
  HomeSites sites(10 * kMbit);
  sites.net.faults.loss = 0.01, sites.net.faults.duplicate = 0.1;
  sites.loop.run(sites.put_body(1, 2));
  REQUIRE(sites.done.size() == 1);
  sites.loop.run_for(300s);
  REQUIRE(sites.everywhere(1, 2));
  const BlockId id = HomeSites::block(1, 1);
  for (BlockMember& node : sites.nodes) {
    EXPECT(node.node.get_now(id, 0, kBlockBytes)->view() == BlockNode::payload(id, kBlockBytes));
    EXPECT(node.memory.copies.used() == 0);
  }
}

TEST_CASE("slow line: when the chosen site falls silent, the other one gets the block") {
  for (const size_t silent : {1, 2}) {
    HomeSites sites(10 * kMbit);
    Scope scope;
    scope.spawn(sites.put_body(1, 4));
    sites.loop.run_for(500ms);
    sites.net.cut_both(sites.nodes[0].id, sites.nodes[silent].id);
    sites.loop.run(scope.join());
    EXPECT(sites.done.size() == 1);
    sites.loop.run_for(60s);
    EXPECT(sites.everywhere(1, 4));  // by way of the other site
    EXPECT(sites.nodes[silent].memory.copies.used() == 0);
  }
}

static Task<Result<PieceTimes>> answer_only_express(Clock& clock, LinePiece piece,
                                                    TimePoint deadline) {
  const Duration wait = piece.express ? Duration(60ms) : deadline - clock.now();
  co_await clock.sleep(wait);
  if (!piece.express) co_return fail(ErrorCode::kTimeout);
  co_return PieceTimes();
}

static Task<void> run_transfer(Lines& lines, LineTransfer transfer) {
  const Status moved = co_await lines.run(transfer);
  EXPECT(moved.has_value() != transfer.urgency.background);
}

TEST_CASE("slow line: small requests that succeed do not hide stalled background transfers") {
  HomeSites sites(2 * kMbit);
  LineTransfer small{.node = sites.nodes[1].id, .bytes = 1000, .patience = 50s};
  small.piece = std::bind_front(answer_only_express, std::ref(sites.loop));
  LineTransfer copy = small;
  copy.urgency = kInBackground, copy.bytes = kBlockBytes;
  Scope scope;
  scope.spawn(run_transfer(sites.lines(0), copy));
  for (int second = 0; second < 80; ++second) {
    scope.spawn(run_transfer(sites.lines(0), small));
    sites.loop.run_for(1s);
    if (second >= 20 && second < 45) EXPECT(sites.lines(0).load(LineWay::kOut).stuck.size() == 1);
  }
  sites.loop.run(scope.join());
  EXPECT(sites.lines(0).load(LineWay::kOut).stuck.empty());
}

TEST_CASE("slow line: a writer that is cut off says so within 5 s, and its line is stuck") {
  HomeSites sites(2 * kMbit);
  Scope scope;
  scope.spawn(sites.put_body(1, 1));
  sites.loop.run_for(1500ms);
  EXPECT(sites.lines(0).load(LineWay::kOut).stuck.empty());
  const TimePoint cut = sites.loop.now();
  for (size_t other : {1, 2}) sites.net.cut_both(sites.nodes[0].id, sites.nodes[other].id);
  sites.loop.run(scope.join());
  EXPECT(sites.done.empty());
  EXPECT(sites.seconds_since(cut) <= 5);
  sites.net.heal();
  sites.net.script = [](const NodeId&, const NodeId&, bool reply, const std::string& head) {
    const bool piece = !reply && head[0] == static_cast<char>(BlockMessageKind::kPutPiece);
    return piece ? std::optional(std::vector<Duration>()) : std::nullopt;
  };
  auto is_stuck = [&] { return !sites.lines(0).load(LineWay::kOut).stuck.empty(); };
  EXPECT(sites.loop.run_until(is_stuck, 180s));  // when the owed copies are sent
  sites.net.script = nullptr;
  sites.loop.run_for(60s);
  EXPECT_FALSE(is_stuck());
}

TEST_CASE("slow line: the better uplink brings most third copies") {
  HomeSites sites(2 * kMbit);
  sites.net.set_uplink(sites.nodes[0].id, 100 * kMbit);
  sites.loop.run(sites.put_body(1, 64));
  EXPECT(sites.loop.run_until([&] { return sites.everywhere(1, 64); }, 90s));
  EXPECT(sites.sent(1) + sites.sent(2) < 24 * kBlockBytes);
}

TEST_CASE("slow line: a reader passes the repair") {
  HomeSites sites(10 * kMbit);
  sites.put_without_third(1, 16), sites.put_without_third(2, 1);
  Scope scope;
  for (int i = 0; i < 3; ++i) scope.spawn(sites.repair(1, 16));
  sites.loop.run_for(5s);
  const TimePoint began = sites.loop.now();
  const BlockId id = HomeSites::block(2, 0);
  const auto read = sites.get(2, id, kBlockBytes);
  REQUIRE(read);
  EXPECT(read->view() == BlockNode::payload(id, kBlockBytes));
  EXPECT(sites.seconds_since(began) < 1.5);  // the line alone takes 0.9 s
  sites.loop.run(scope.join());
}

TEST_CASE("slow line: repair keeps the limit of the node that sends, and of the one that fetches") {
  for (const size_t limited : {0, 2}) {
    HomeSites sites(100 * kMbit);
    sites.put_without_third(1, 4);
    sites.lines(limited).background_limit = [] { return 2 * kMbit; };
    const TimePoint began = sites.loop.now();
    sites.loop.run(sites.repair(1, 4));
    const double rate = 4 * kBlockBytes / sites.seconds_since(began);
    EXPECT(rate <= 1.05 * 2 * kMbit);
    EXPECT(rate >= 0.7 * 2 * kMbit);
    const TimePoint asked = sites.loop.now();
    EXPECT(sites.get(2, HomeSites::block(1, 0), kBlockBytes));
    EXPECT(sites.seconds_since(asked) < 1);  // clients have no limit
  }
}

TEST_CASE("slow line: third copies keep the limit of the node that takes them") {
  HomeSites sites(100 * kMbit);
  sites.net.cut_both(sites.nodes[0].id, sites.nodes[2].id);
  sites.nodes[0].topology.dead.insert(sites.nodes[2].id);
  sites.lines(2).background_limit = [] { return 2 * kMbit; };
  const TimePoint began = sites.loop.now();
  sites.loop.run(sites.put_body(1, 4));
  REQUIRE(sites.done.size() == 1);
  EXPECT(sites.loop.run_until([&] { return sites.everywhere(1, 4); }, 120s));
  EXPECT(4 * kBlockBytes / sites.seconds_since(began) <= 1.05 * 2 * kMbit);
}

TEST_CASE("slow line: the line is not blamed for disks that stall") {
  for (const Duration stall : {2s, 20s}) {
    HomeSites sites(10 * kMbit);
    for (size_t at : {1, 2}) sites.nodes[at].node.host.disk.faults.sync_latency = stall;
    Scope scope;
    scope.spawn(sites.put_body(1, 1));
    for (; scope.running() > 0; sites.loop.run_for(500ms))
      EXPECT(sites.lines(0).load(LineWay::kOut).stuck.empty());
    if (stall == 2s) EXPECT(sites.done.size() == 1);  // a longer one ends the block's time
    for (size_t at : {1, 2}) sites.nodes[at].node.host.disk.faults.sync_latency = 0s;
  }
}

TEST_CASE("slow line: a node that stops does not wait for the line") {
  HomeSites sites(kMbit / 2);
  const TimePoint began = sites.loop.now();
  sites.lines(0).stop_at(began + 2s);
  sites.loop.run(sites.put_body(1, 1));
  EXPECT(sites.done.empty());
  EXPECT(sites.seconds_since(began) < 4);
}

TEST_CASE("slow line: clients are held back by a narrow line, and not by a wide one that is long") {
  for (const uint64_t uplink : {10 * kMbit, 1000 * kMbit}) {
    HomeSites sites(uplink);
    EXPECT(sites.nodes[0].service->is_paced(kHome));  // nothing is known yet
    sites.loop.run(sites.put_body(1, 16));
    EXPECT(sites.nodes[0].service->is_paced(kHome) == (uplink == 10 * kMbit));
  }
}

TEST_CASE("slow line: a replica that was left out gets its copy, though its line proved fast") {
  HomeSites sites(0);
  sites.net.faults.delay_min = sites.net.faults.delay_max = 200us;
  for (size_t at : {1, 2}) sites.nodes[at].node.host.disk.faults.sync_latency = 200ms;
  Scope scope;
  scope.spawn(sites.put_body(1, 1));
  sites.loop.run_for(50ms);
  for (size_t other : {1, 2}) {  // other transfers measure the lines meanwhile
    LineTransfer quick;
    quick.node = sites.nodes[other].id, quick.way = LineWay::kOut;
    quick.bytes = kBlockBytes, quick.patience = 1s;
    quick.piece = [&](LinePiece, TimePoint) -> Task<Result<PieceTimes>> {
      co_return PieceTimes{sites.loop.now()};
    };
    REQUIRE(sites.loop.run(sites.lines(0).run(quick)));
    REQUIRE_FALSE(sites.lines(0).is_slow(quick.node));
  }
  REQUIRE(sites.done.empty());
  sites.loop.run(scope.join());
  sites.loop.run_for(3s);
  EXPECT(sites.everywhere(1, 1));
}

TEST_CASE("slow line: a local network soon gets whole blocks, and an older level always") {
  for (const uint32_t level : {kSlowLinesLevel, kSlowLinesLevel - 1}) {
    HomeSites sites(0, level);
    sites.net.faults.delay_min = sites.net.faults.delay_max = 200us;
    sites.loop.run(sites.put_body(1, 2));
    sites.loop.run_for(1s);
    const uint64_t in_pieces = sites.lines(0).load(LineWay::kOut).bytes;
    EXPECT((in_pieces > 0) == (level == kSlowLinesLevel));
    sites.loop.run(sites.put_body(2, 2));
    sites.loop.run_for(100ms);
    EXPECT(sites.everywhere(2, 2));
    EXPECT(sites.lines(0).load(LineWay::kOut).bytes == in_pieces);
  }
}
