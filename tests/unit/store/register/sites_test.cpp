// Writes across sites (protocol.md, "Across sites"): A holds the partition, and a round trip takes
// 100 ms.
#include "base/core/seeded_bug.h"
#include "proto/protocol.h"
#include "tests/unit/store/register/three.h"

namespace covey {
namespace {

struct ThreeSites : Three {
  ThreeSites() {
    layout->level = kOneRoundTripLevel;
    table.repeats = true;
    net.one_way = [](const NodeId&, const NodeId&) { return milliseconds(50); };
    for (auto& one : nodes) {
      one->topology.delay = milliseconds(100);
      for (size_t i = 0; i < nodes.size(); ++i) one->topology.sites[nodes[i]->id()] = i;
    }
    warm_up();
  }
  // A takes the partition over, and the others hear of it.
  void warm_up() {
    key.key = "another";
    for (int name : {kA, kB, kC}) EXPECT(loop.run(write(name, NumberTable::put(1))).has_value());
    loop.run_for(milliseconds(500));
    key.key = "k";
    begin();
  }
  void put_without_a(int value) {
    for (int name : {kB, kC}) net.cut_both(node(kA).id(), node(name).id());
    holds(kB);
    EXPECT(loop.run(write(kB, NumberTable::put(value))).has_value());
    loop.run_for(milliseconds(500));
    net.heal();
    node(kB).topology.dead.clear();
  }
  bool has_row(int name) { return node(name).now->service->local(key).value().row.has_value(); }
  Mutation put_with_block(int stored_at) {
    Mutation mutation = NumberTable::put(7);
    mutation.block = {VersionId{}, node(stored_at).id()};
    return mutation;
  }
  void gets_block(int name) {
    node(name).now->service->replica().await_block =
        [](PartitionId, VersionId, TimePoint) -> Task<bool> { co_return true; };
  }
};

TEST_CASE("across sites, a condition on a new key takes one round trip through every replica") {
  for (int through : {Three::kA, Three::kB}) {
    ThreeSites three;
    EXPECT(three.loop.run(three.write(through, NumberTable::create(7))).has_value());
    EXPECT(three.at_ms() < 120);
    three.dies(Three::kA);
    EXPECT(three.read(Three::kC) == 7);
  }
}

TEST_CASE("below its level, no shortcut across sites is sent") {
  ThreeSites three;
  three.layout->level = kOneRoundTripLevel - 1;
  three.fate = [](int, int, bool reply, Verb verb) {
    EXPECT((reply || verb < Verb::kStored));
    return Delays();
  };
  EXPECT(three.loop.run(three.write(Three::kB, NumberTable::create(7))).has_value());
  EXPECT(three.node(Three::kB).now->service->shortcuts() == nullptr);
}

TEST_CASE("a holder whose replica has missed a row does not write over it") {
  for (int through : {Three::kA, Three::kB}) {
    ThreeSites three;
    three.put_without_a(5);
    three.warm_up();
    REQUIRE(!three.has_row(Three::kA));
    EXPECT(three.loop.run(three.write(through, NumberTable::create(7)))
               .is(ErrorCode::kPreconditionFailed));
    for (int name : {Three::kA, Three::kB, Three::kC}) EXPECT(three.read(name) == 5);
  }
}

// B says that the key is missing, and takes a row before it promises A's next ballot.
bool trusts_an_answer_under_an_old_ballot() {
  ThreeSites three;
  Mutation create = NumberTable::create(7);
  create.near = NearAnswer{three.node(Three::kB).id(), Ballot{1, 1, 0, 0}, {{}, {}, true}};
  three.put_without_a(5);
  three.warm_up();
  return !three.loop.run(three.write(Three::kA, create)).is(ErrorCode::kPreconditionFailed);
}

TEST_CASE("a partner's answer counts only under the holder's ballot") {
  EXPECT_FALSE(trusts_an_answer_under_an_old_ballot());
#ifdef COVEY_SEEDED_BUGS
  seeded_bug = "register-seen-unpromised";
  EXPECT(trusts_an_answer_under_an_old_ballot());
  seeded_bug = {};
#endif
}

TEST_CASE("a holder whose replica has missed a row refuses no condition that holds") {
  ThreeSites three;
  three.put_without_a(5);
  three.warm_up();
  EXPECT(three.loop.run(three.write(Three::kA, NumberTable::compare_and_set(5, 7))).has_value());
}

TEST_CASE("a holder that was overtaken learns that its guarded row was not written") {
  ThreeSites three;
  three.put_without_a(5);
  EXPECT(three.loop.run(three.write(Three::kA, NumberTable::create(7)))
             .is(ErrorCode::kPreconditionFailed));
}

TEST_CASE("a write starts again even if its first barrier reaches no quorum") {
  ThreeSites three;
  int accepts = 0;  // the row and its barrier go to two replicas each
  three.fate = [&accepts](int, int, bool reply, Verb verb) {
    const bool is_accept = !reply && (verb == Verb::kAccept || verb > Verb::kStored);
    return is_accept && ++accepts <= 4 ? Delays(lost()) : Delays();
  };
  EXPECT(three.loop.run(three.write(Three::kA, NumberTable::create(7))).has_value());
  EXPECT(accepts == 8);
  three.fate = {};
  EXPECT(three.read(Three::kC) == 7);
}

TEST_CASE("a gateway does not answer while only one replica has the row on disk") {
  for (int slow : {Three::kA, Three::kB}) {
    ThreeSites three;
    three.dies(Three::kC);
    three.node(slow).host.disk.faults.sync_latency = milliseconds(300);
    EXPECT(three.loop.run(three.write(Three::kB, NumberTable::put(7))).has_value());
    EXPECT(three.at_ms() >= 400);
  }
}

TEST_CASE("no replica takes a row whose block is on one disk") {
  for (int through : {Three::kA, Three::kB}) {
    ThreeSites three;
    three.gets_block(through);
    const auto written = three.loop.run(three.write(through, three.put_with_block(through)));
    REQUIRE(!written.has_value());
    EXPECT(written.error().detail == kBlockLate);
    for (int name : {Three::kA, Three::kB, Three::kC}) EXPECT_FALSE(three.has_row(name));
  }
}

TEST_CASE("all replicas take a row whose block is on two disks") {
  for (int through : {Three::kA, Three::kB}) {
    ThreeSites three;
    three.gets_block(Three::kA), three.gets_block(Three::kB);
    EXPECT(three.loop.run(three.write(through, three.put_with_block(through))).has_value());
    EXPECT(three.at_ms() < 120);
    three.loop.run_for(milliseconds(100));
    for (int name : {Three::kA, Three::kB, Three::kC}) EXPECT(three.has_row(name));
  }
}

TEST_CASE("a state covers lower rows, and tombstones that may have been collected") {
  const Rank low{{1, 1, 1, 1}, 1}, high{{1, 1, 1, 1}, 2};
  const KeySummary missing{{}, {}, true}, collected{{}, high, true}, tombstone{high, {}, true};
  const KeySummary older{low, {}, false}, newer{high, {}, false};
  EXPECT((newer.covers(newer) && newer.covers(older) && newer.covers(missing)));
  EXPECT((tombstone.covers(collected) && collected.covers(tombstone)));
  EXPECT_FALSE((older.covers(newer) || older.covers(tombstone) || older.covers(collected)));
  EXPECT_FALSE((missing.covers(older) || collected.covers(older)));
}

TEST_CASE("a write without a quorum does not back off past its deadline") {
  ThreeSites three;
  for (const int name : {Three::kA, Three::kC})
    three.net.cut_both(three.node(Three::kB).id(), three.node(name).id());
  three.holds(Three::kB);
  for (int attempt = 0; attempt < 10; ++attempt) {  // the back-off is random
    const TimePoint deadline = three.loop.after(milliseconds(5000));
    EXPECT(three.loop.run(three.write(Three::kB, NumberTable::put(2))).is(ErrorCode::kUnavailable));
    EXPECT(three.loop.now() - deadline < milliseconds(10));
  }
}

TEST_CASE("a replica that is far from both others is the last to hold a partition") {
  ThreeSites three;
  SimTopology& topology = three.node(Three::kA).topology;
  const Replicas at = replicas_of(topology, 0);
  EXPECT(holder_order(topology, at) == at.all);
  topology.sites[at.all[2]] = topology.sites[at.all[1]];
  EXPECT((holder_order(topology, at) == std::vector{at.all[1], at.all[2], at.all[0]}));
}

TEST_CASE("a relay holds the partitions of the two sites that it joins") {
  ThreeSites three;
  SimTopology& topology = three.node(Three::kA).topology;
  const Replicas at = replicas_of(topology, 0);
  topology.relay = at.all[2];
  EXPECT((holder_order(topology, at) == std::vector{at.all[2], at.all[0], at.all[1]}));
}

}  // namespace
}  // namespace covey
