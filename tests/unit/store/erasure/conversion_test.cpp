// 3+2, and the rules of a conversion between the two codes (adr/0042-two-failures.md).
#include "tests/unit/store/erasure/coding_cluster.h"

using namespace covey;
using namespace std::chrono_literals;

namespace {

constexpr const char* kFiveBlocksNarrow = "0 2 4,1 3 4,4 X0 X1,4,4";
constexpr const char* kFiveBlocksWide = "0 3,1 4,2,P0 P1,Q0 Q1";

}  // namespace

TEST_CASE("with 3+2 any three replicas read everything, also of a partial stripe") {
  for (const uint32_t blocks : {1, 2, 3, 5})
    for (size_t first = 0; first < 5; ++first)
      for (size_t second = 0; second < first; ++second) {
        CodingCluster c(1, 5, blocks);
        c.tolerate(2);
        c.code_all();
        if (blocks == 1) EXPECT(c.held() == "0,,,P0,Q0");
        if (blocks == 5) EXPECT(c.held() == kFiveBlocksWide);
        c.isolate(first), c.isolate(second);
        for (size_t at = 0; at < 5; ++at) {
          const TimePoint began = c.loop.now();
          if (at != first && at != second) EXPECT((c.reads_all(at) && c.loop.now() - began < 2s));
        }
      }
}

TEST_CASE("a version is converted to 3+2 and back, and old columns stay until all confirm") {
  CodingCluster c(2, 5, 5);
  c.code_all();
  EXPECT(c.held() == kFiveBlocksNarrow);
  c.tolerate(2);
  for (size_t at = 0; at < 4; ++at) c.prepare(at);
  for (size_t at = 0; at < 4; ++at) c.cut(at);
  EXPECT(c.held() == "0 2 3 4,1 3 4,2 4 X0 X1,4 P0 P1,4");
  c.code_all();
  EXPECT(c.held() == kFiveBlocksWide);
  EXPECT(!c.coverage(2).rows(kHome, c.coding().version)[ErasureCode::kNarrow]);
  c.tolerate(1);
  c.code_all();
  EXPECT(c.held() == kFiveBlocksNarrow);
  c.isolate(0);
  EXPECT(c.reads_all(3));
}

TEST_CASE("a replica that has prepared the new code repairs its new column") {
  CodingCluster c(3, 5, 6);
  c.code_all();
  c.tolerate(2);
  c.prepare_all();
  c.cut(0), c.cut(1), c.cut(2);
  const BlockId parity = *Stripe{c.coding().version, ErasureCode::kWide, 0, 3}.block(3);
  c.rot(3, parity);
  EXPECT(!c.loop.run(c.nodes[3].node.store->read_record({kHome, parity})));
  c.loop.run_for(30s);
  EXPECT(c.held(3) == "P0 P1");
}

TEST_CASE("a new replica takes its columns of both codes while a version is converted") {
  CodingCluster c(4, 5, 6);
  c.code_all();
  c.tolerate(2);
  c.prepare_all();
  c.cut(0);  // the others may be asked instead of this one
  const VersionId version = c.coding().version;
  const BlockId parity = *Stripe{version, ErasureCode::kWide, 0, 3}.block(4);
  WriteBatch batch;
  for (const ErasureCode code : kErasureCodes) Coverage::forget(batch, kHome, version, code);
  REQUIRE(c.loop.run(c.nodes[4].node.store->forget({{kHome, parity}}, std::move(batch))));
  const BlockList list = c.coverage(1).list_cut(kHome, std::nullopt, 10).value();
  REQUIRE(c.loop.run(c.coverage(4).adopt(kHome, list.items)));
  EXPECT(c.coverage(4).lacking({kHome, block(1, 0)}) == std::vector{parity});
}

TEST_CASE("an epoch allows only its own code") {
  CodingCluster c(5, 5, 6);
  c.code_all();
  const Coding narrow = c.coding();
  c.tolerate(2);
  c.prepare_all();
  // Others may be dropping their narrow columns because this node has confirmed its wide one.
  (void)c.loop.run(c.coder(4).cut(kHome, {narrow}, false));
  EXPECT(c.held(4) == "Q0 Q1");
}

TEST_CASE("replicas that disagree on the length of a partial stripe drop nothing") {
  CodingCluster c(6, 5, 5);
  c.tolerate(2);
  Coding shorter = c.coding();
  shorter.blocks = 4;
  for (size_t at = 0; at < 5; ++at) REQUIRE(c.loop.run(c.coder(at).prepare(kHome, shorter)));
  c.prepare(3);  // it no longer repairs the parity of four blocks
  (void)c.loop.run(c.coder(1).cut(kHome, {shorter}, false));
  EXPECT(c.held(1) == "0 1 2 3 4");
}

TEST_CASE("a replica that stays among three needs full copies of what is still coded 3+2") {
  CodingCluster c(7, 5, 3);
  c.tolerate(2);
  c.code_all();
  c.adopt_everywhere(c.with_columns(9, {0, 1, 2}));
  EXPECT(c.coverage(0).lacking({kHome, block(1, 0)}) == std::vector{block(1, 1), block(1, 2)});
}

TEST_CASE("a partition is known to be free of a code only after its rows were looked up") {
  CodingCluster c(8, 5, 6);
  EXPECT(
      c.loop.run_until([&] { return !c.coverage(3).may_use(kHome, ErasureCode::kNarrow); }, 1min));
  c.code_all();
  EXPECT(c.coverage(3).may_use(kHome, ErasureCode::kNarrow));
  c.tolerate(2);
  c.prepare_all();
  c.loop.run_for(1min);
  EXPECT(c.coverage(3).may_use(kHome, ErasureCode::kNarrow));
  c.cut(3);
  c.loop.run_for(1min);
  EXPECT(!c.coverage(3).may_use(kHome, ErasureCode::kNarrow));
  EXPECT(c.coverage(3).may_use(kHome, ErasureCode::kWide));
}

TEST_CASE("a stripe that is still 2+1 is not given up because two of its holders were removed") {
  CodingCluster c(9, 5, 2);
  c.code_all();
  const auto layout = c.with_columns(3);
  layout->current.tolerance = 2;
  for (const size_t gone : {0, 2}) {
    layout->departed.push_back(c.members[gone].id);
    c.nodes[1].topology.dead.insert(c.members[gone].id);
    c.isolate(gone);
  }
  c.adopt_everywhere(layout);
  EXPECT(!c.lost(1, {block(1, 0)}));
}
