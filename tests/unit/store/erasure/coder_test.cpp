// The rules of adr/0020-erasure-coding.md, each with the story that loses data without it.
#include "store/erasure/coder.h"

#include "store/meta/refused.h"
#include "tests/unit/store/block/block_cluster.h"

using namespace covey;
using namespace std::chrono_literals;

namespace {

constexpr uint32_t kCodedSizes[] = {20000, 20000, 20000, 777};
const Coding kTwoPairs{block(1, 0).version, 2};

// Three nodes with one version of four blocks. Node i has column i.
class CodingCluster : public BlockCluster {
 public:
  explicit CodingCluster(uint64_t number) : BlockCluster(number) {
    adopt_everywhere(with_columns(1));
    for (BlockMember& member : nodes) coders_.emplace_back(member);
    for (uint32_t i = 0; i < 4; ++i) REQUIRE(put(0, block(1, i), kCodedSizes[i]));
    loop.run_for(1s);
  }

  std::shared_ptr<const LayoutState> with_columns(uint32_t epoch, std::vector<uint16_t> next = {}) {
    auto made = std::make_shared<LayoutState>(*state(epoch, {0, 1, 2}, std::move(next)));
    number_columns(Layout(), made->current);
    if (made->next) number_columns(made->current, *made->next);
    for (uint8_t i = 0; i < kColumns; ++i)
      REQUIRE(column_of(made->current, kHome, members[i].id) == i);
    return made;
  }
  void adopt_everywhere(const std::shared_ptr<const LayoutState>& layout) {
    for (BlockMember& member : nodes) member.topology.adopt(layout);
  }

  Coder& coder(size_t at) { return coders_[at].coder; }
  void prepare_all() {
    for (size_t at = 0; at < 3; ++at) REQUIRE(loop.run(coder(at).prepare(kHome, kTwoPairs)));
  }
  void cut(size_t at) { (void)loop.run(coder(at).cut(kHome, {kTwoPairs}, false)); }
  void code_all() { prepare_all(), cut(0), cut(1), cut(2); }
  // Runs when the node is asked for its yes, after it has made up its answer.
  std::function<void()>& on_question(size_t at) { return coders_[at].on_question; }

  // As "0 2 X1".
  std::string held(size_t at) {
    std::string text;
    const auto all = nodes[at].node.store->index().blocks_of(kHome, kTwoPairs.version);
    for (const BlockIndex::Listed& one : all.value())
      text += (is_xor(one.id) ? " X" + std::to_string(pair_of(one.id))
                              : " " + std::to_string(one.id.index));
    return text.empty() ? text : text.substr(1);
  }
  bool reads_all(size_t at) {
    for (uint32_t i = 0; i < 4; ++i) {
      const Result<Blob> read = get(at, block(1, i), kCodedSizes[i]);
      if (!read || read->view() != BlockNode::payload(block(1, i), kCodedSizes[i])) return false;
    }
    return true;
  }
  void rot(size_t at, const BlockId& id) {
    const BlockPlace place = nodes[at].node.store->index().find({kHome, id}).value().value();
    nodes[at].node.host.disk.flip_bit("/data/segments/" + SegmentFiles::name(place.segment),
                                      place.start + place.head_bytes + 5, 1);
  }

 private:
  struct Answerer : PeerHandler {
    explicit Answerer(BlockMember& member)
        : budget(member.node.host.loop, &*member.scope,
                 {.rest_per_work = 1, .rest_max = 2s, .gather = 50ms}),
          coder(member.node.host.runtime(), *member.node.kv, *member.peers.back(), member.topology,
                *member.service, budget) {
      member.peers.back()->serve(PeerService::kErasure, *this);
    }
    Task<Result<PeerMessage>> serve(NodeId, PeerMessage request) override {
      CO_TRY(const ErasureMessage message, decode_erasure_message(request.head));
      PeerMessage reply;
      for (const Coding& one : message.codings)
        reply.head += coder.has_column(message.home, message.epoch, one) ? '1' : '0';
      if (on_question) on_question();
      co_return reply;
    }
    WorkBudget budget;
    Coder coder;
    std::function<void()> on_question;
  };
  std::deque<Answerer> coders_;
};

}  // namespace

TEST_CASE("each replica keeps its column, and any two read everything") {
  for (size_t away = 0; away < 3; ++away) {
    CodingCluster c(1);
    c.code_all();
    EXPECT(c.held(0) == "0 2");
    EXPECT(c.held(1) == "1 3");
    EXPECT(c.held(2) == "X0 X1");
    for (size_t at = 0; at < 3; ++at) c.net.cut_both(c.members[at].id, c.members[away].id);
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
  c.rot(1, block(1, 3)), c.rot(2, block_of(kTwoPairs.version, 0, kXorColumn));
  EXPECT(c.reads_all(1));
  EXPECT(!c.loop.run(
      c.nodes[2].node.store->read_record({kHome, block_of(kTwoPairs.version, 0, kXorColumn)})));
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
    EXPECT(!c.nodes[at].service->coverage().row(kHome, kTwoPairs.version));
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
  EXPECT(coverage.lacking({kHome, block_of(kTwoPairs.version, 1, kXorColumn)}) ==
         std::vector{block(1, 3)});
}

TEST_CASE("the row of a coded version goes with its blocks") {
  CodingCluster c(9);
  c.code_all();
  REQUIRE(c.loop.run(c.nodes[2].service->drop_local(kHome, kTwoPairs.version)));
  EXPECT(c.held(2) == "");
  EXPECT(!c.nodes[2].service->coverage().row(kHome, kTwoPairs.version));
}
