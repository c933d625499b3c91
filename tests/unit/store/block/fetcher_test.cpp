#include "store/meta/keyspace.h"
#include "store/meta/range_scan.h"
#include "tests/unit/store/block/block_cluster.h"

using namespace covey;
using namespace std::chrono_literals;

namespace {

constexpr size_t kSmallBlock = 5000;
constexpr uint32_t kGroupOf = 40;

// Node 3 is no replica, so it gets only what it fetches.
struct FetchCluster : BlockCluster {
  FetchCluster() : BlockCluster(1, 4) {
    net.faults.delay_max = net.faults.delay_min;
    for (uint32_t i = 0; i < 2 * kGroupOf; ++i) REQUIRE(put(0, block(1, i), kSmallBlock));
    loop.run_for(2 * kClientsActiveFor);
    loop.run(fetcher().fetch(order(kGroupOf, kGroupOf)));  // measures the line
    singles.clear();
  }
  BlockFetcher& fetcher() { return nodes[3].service->fetcher(); }
  FetchOrder order(uint32_t first, uint32_t count, size_t copies = 2) {
    FetchOrder made;
    made.home = kHome, made.sources = {members[0].id}, made.copies = copies;
    for (uint32_t i = first; i < first + count; ++i) made.ids.push_back(block(1, i));
    made.deadline = loop.after(10s);
    made.is_needed = [this](const BlockKey& key) { return !holds(3, key.id); };
    made.obtain = [this](BlockKey key) {
      singles.push_back(key.id.index);
      return fetcher().copy_from(members[0].id, key, loop.after(5s));
    };
    return made;
  }
  Task<void> run(FetchOrder one) { co_await fetcher().fetch(std::move(one)); }

  std::vector<uint32_t> singles;
};

}  // namespace

TEST_CASE_FIXTURE(FetchCluster, "fetcher: small blocks share a request and their disk writes") {
  const uint64_t writes = nodes[3].node.host.disk.writes_started();
  FetchOrder some = order(0, kGroupOf + 1);
  some.ids.push_back(block(1, 999));
  const auto outcomes = loop.run(fetcher().fetch(some));
  EXPECT(singles == std::vector<uint32_t>{999});
  EXPECT(nodes[3].node.host.disk.writes_started() - writes <= 4);
  EXPECT(!outcomes[kGroupOf].value());
  EXPECT(outcomes.back().is(ErrorCode::kNotFound));
  for (uint32_t i = 0; i < kGroupOf; ++i) {
    const auto record = loop.run(nodes[3].node.store->read_record({kHome, block(1, i)})).value();
    EXPECT(record.second.view() == BlockNode::payload(block(1, i), kSmallBlock));
    EXPECT(record.first.owner.key == BlockNode::owner(block(1, i)).key);
  }
}

TEST_CASE_FIXTURE(FetchCluster, "fetcher: a changed or truncated group is rejected") {
  PeerMessage reply =
      loop.run(read_block_group(loop, *nodes[0].node.store, kHome, order(0, 3).ids));
  EXPECT(decode_block_group(reply).value().size() == 3);
  std::string body(reply.body.view());
  reply.body = Blob::copy(body.substr(0, body.size() - 1));
  EXPECT(decode_block_group(reply).is(ErrorCode::kInvalid));
  body.back() ^= 1;
  reply.body = Blob::copy(body);
  EXPECT(decode_block_group(reply).is(ErrorCode::kUnavailable));
}

TEST_CASE_FIXTURE(FetchCluster, "fetcher: the block with the fewest copies gets the next lane") {
  Scope scope;
  for (uint32_t i = 0; i < 20; ++i) scope.spawn(run(order(i, 1)));
  scope.spawn(run(order(20, 1, 1)));
  scope.spawn(run(order(20, 1, 1)));
  loop.run(scope.join());
  REQUIRE(singles.size() == 21);
  EXPECT(singles[kFetchLanes] == 20);
}

TEST_CASE_FIXTURE(FetchCluster, "fetcher: it rests only while a node has clients") {
  const auto rest_after = [&](uint32_t index) {
    Scope scope;
    scope.spawn(run(order(index, 1)));
    REQUIRE(loop.run_until([&] { return holds(3, block(1, index)); }, 5s));
    const TimePoint stored = loop.now();
    loop.run(scope.join());
    return loop.now() - stored;
  };
  const Duration idle = rest_after(0);
  nodes[1].service->note_client();
  loop.run_for(1s);
  EXPECT(rest_after(1) > idle);
  loop.run_for(kClientsActiveFor);
  EXPECT(rest_after(2) == idle);
}

TEST_CASE_FIXTURE(FetchCluster, "a range scan visits each row once, and then starts again") {
  RangeScan scan(*nodes[3].node.kv, table_begin(TableId::kBlockIndex));
  std::set<std::string> keys;
  while (!scan.done())
    for (const auto page = loop.run(scan.next(7)).value(); const RangeScan::Row& row : page)
      EXPECT(keys.insert(row.key).second);
  EXPECT(keys.size() == kGroupOf);
  EXPECT(loop.run(scan.next(1)).value().at(0).key == *keys.begin());
}
