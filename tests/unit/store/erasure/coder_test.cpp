// The rules of adr/0020-erasure-coding.md, each with the story that loses data without it.
#include "store/erasure/coder.h"

#include "store/meta/refused.h"
#include "tests/unit/store/erasure/coding_cluster.h"

using namespace covey;
using namespace std::chrono_literals;

namespace {

const Coding kTwoPairs{block(1, 0).version, 4};

BlockId xor_block(uint32_t pair) {
  return *Stripe{kTwoPairs.version, ErasureCode::kNarrow, 2 * pair, 2}.block(2);
}

}  // namespace

TEST_CASE("each replica keeps its column, and any two read everything") {
  for (size_t away = 0; away < 3; ++away) {
    CodingCluster c(1);
    c.code_all();
    EXPECT(c.held(0) == "0 2");
    EXPECT(c.held(1) == "1 3");
    EXPECT(c.held(2) == "X0 X1");
    c.isolate(away);
    for (size_t at = 0; at < 3; ++at) {
      const TimePoint began = c.loop.now();
      EXPECT(c.reads_all(at) == (at != away));
      EXPECT(c.loop.now() - began < (at == away ? 5001ms : 1s));
    }
    c.net.heal();
    c.loop.run_for(1min);
    EXPECT(c.held(0) + c.held(1) + c.held(2) == "0 21 3X0 X1");  // reads bring no copies back
  }
}

TEST_CASE("one yes is not enough") {
  CodingCluster c(2);
  for (size_t at : {0, 1}) REQUIRE(c.loop.run(c.coder(at).prepare(kHome, kTwoPairs)));
  c.cut(0);
  EXPECT(c.held(0) == "0 1 2 3");
}

TEST_CASE("a yes counts in its own epoch only, and nothing goes while the layout is joint") {
  CodingCluster c(3);
  c.prepare_all();
  c.on_question(2) = [&c] { c.nodes[0].topology.adopt(c.with_columns(3)); };
  c.cut(0);
  EXPECT(c.held(0) == "0 1 2 3");
  c.on_question(2) = nullptr;
  c.cut(0);  // the others are still in the old one
  EXPECT(c.held(0) == "0 1 2 3");
  c.adopt_everywhere(c.with_columns(4, {0, 1}));
  c.cut(2);
  EXPECT(c.held(2) == "0 1 2 3 X0 X1");
}

TEST_CASE("a column that has rotted is replaced before the others let go of their copies") {
  CodingCluster c(4);
  for (size_t at : {1, 2}) REQUIRE(c.loop.run(c.coder(at).prepare(kHome, kTwoPairs)));
  c.rot(0, block(1, 2));
  REQUIRE(c.loop.run(c.coder(0).prepare(kHome, kTwoPairs)));
  EXPECT(c.loop.run(c.nodes[0].node.store->read_record({kHome, block(1, 2)})));
  c.code_all();
  c.net.cut_both(c.members[0].id, c.members[2].id);
  EXPECT(c.reads_all(0));
}

TEST_CASE("a replica that has refused the version gives no yes") {
  CodingCluster c(5);
  c.prepare_all();
  WriteBatch batch;
  batch.put(refused_store_key(kTwoPairs.version), "until a judge says more");
  REQUIRE(c.loop.run(c.nodes[2].node.kv->write(std::move(batch))));
  c.cut(0);
  EXPECT(c.held(0) == "0 1 2 3");
}

TEST_CASE("a bad block is computed from its pair; with two bad ones the pair is lost") {
  CodingCluster c(6);
  c.code_all();
  c.rot(1, block(1, 3)), c.rot(2, xor_block(0));
  EXPECT(c.reads_all(1));
  EXPECT(!c.loop.run(c.nodes[2].node.store->read_record({kHome, xor_block(0)})));
  EXPECT(!c.lost(0, {block(1, 0), block(1, 1), block(1, 2), block(1, 3)}));
  c.loop.run_for(30s);
  EXPECT(c.held(1) == "1 3");
  EXPECT(c.held(2) == "X0 X1");
  c.rot(0, block(1, 0)), c.rot(1, block(1, 1));
  EXPECT(c.get(2, block(1, 0)).is(ErrorCode::kNotFound));
  EXPECT(c.lost(2, {block(1, 0)}));
  EXPECT(!c.lost(2, {block(1, 2), block(1, 3)}));
}

TEST_CASE("copies come back, also from two replicas") {
  CodingCluster c(7);
  c.code_all();
  for (size_t at : {0, 2})
    c.net.cut_both(c.members[at].id, c.members[1].id),
        c.nodes[at].topology.dead = {c.members[1].id};
  for (size_t at : {2, 0}) {
    REQUIRE(c.loop.run(c.coder(at).undo(kHome, kTwoPairs)));
    EXPECT(c.held(at) == "0 1 2 3");
    EXPECT(!c.nodes[at].service->coverage().rows(kHome, kTwoPairs.version).any());
  }
  c.net.cut_both(c.members[0].id, c.members[2].id);
  EXPECT(c.reads_all(2));
}

TEST_CASE("a replica that is to keep a partition with one other needs both blocks of each pair") {
  CodingCluster c(8);
  c.code_all();
  const Coverage& coverage = c.nodes[0].service->coverage();
  EXPECT(coverage.is_covered({kHome, block(1, 1)}));
  c.adopt_everywhere(c.with_columns(2, {0, 1}));
  EXPECT(coverage.lacking({kHome, block(1, 1)}) == std::vector{block(1, 1)});
  EXPECT(coverage.lacking({kHome, xor_block(1)}) == std::vector{block(1, 3)});
}

TEST_CASE("the row of a coded version goes with its blocks") {
  CodingCluster c(9);
  c.code_all();
  REQUIRE(c.loop.run(c.nodes[2].service->drop_local(kHome, kTwoPairs.version)));
  EXPECT(c.held(2) == "");
  EXPECT(!c.nodes[2].service->coverage().rows(kHome, kTwoPairs.version).any());
}
