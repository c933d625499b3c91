// Blocks without rows go, blocks with any row stay, whatever is lost, late or away in between.
#include "store/sync/orphans.h"

#include "proto/rows.pb.h"
#include "store/meta/refused.h"
#include "store/objects/tables/garbage_keys.h"
#include "store/objects/tables/keys.h"
#include "store/objects/tables/tables.h"
#include "store/register/acceptor.h"
#include "store/sync/hand_over.h"
#include "tests/unit/store/block/block_cluster.h"

using namespace covey;
using std::chrono::minutes;
using std::chrono::seconds;

namespace {

constexpr size_t kOrphanBytes = 20000;
constexpr Duration kAge = minutes(60);

struct OrphanCluster : BlockCluster {
  explicit OrphanCluster(uint64_t number)
      : BlockCluster(number),
        garbage(loop, 1),
        tables(garbage),
        set({&tables.heads, &tables.parts, &tables.uploads}) {
    for (size_t at = 0; at < nodes.size(); ++at) serve(at);
  }
  ~OrphanCluster() {
    for (BlockMember& m : nodes) m.peers.back()->down();
    for (BlockMember& m : nodes) loop.run(m.peers.back()->idle());
  }
  void serve(size_t at) {
    BlockMember& m = nodes[at];
    orphans[at] =
        std::make_unique<Orphans>(m.node.host.runtime(), *m.scope, *m.node.kv, *m.peers.back(),
                                  m.topology, *m.service, OrphanSettings{kAge, kAge});
    m.peers.back()->serve(PeerService::kOrphans, *orphans[at]);
  }
  void restart(size_t at) {
    REQUIRE(loop.run(nodes[at].node.kv->fold()));
    nodes[at].stop();
    nodes[at].start();
    serve(at);
  }
  void fill(uint8_t version, uint32_t part = 0) {
    for (uint32_t i = 0; i < 3; ++i) {
      BlockId id = block(version, i);
      BlockOwner owner = BlockNode::owner(id);
      owner.part = part;
      Blob bytes = Blob::own(BlockNode::payload(id, kOrphanBytes));
      REQUIRE(loop.run(nodes[i].service->put(kHome, id, owner, bytes, loop.after(seconds(5)))));
    }
    loop.run_for(seconds(1));
  }
  size_t held(uint8_t version) {
    size_t count = 0;
    for (size_t at = 0; at < 3; ++at)
      for (uint32_t i = 0; i < 3; ++i) count += holds(at, block(version, i));
    return count;
  }
  bool refused(size_t at, uint8_t version) {
    return nodes[at].node.store->index().refused(block(version, 0).version);
  }
  Result<size_t> sweep(size_t at) { return loop.run(orphans[at]->sweep(kHome)); }
  static Task<void> sweep_into(Orphans& orphans, Result<size_t>* result) {
    *result = co_await orphans.sweep(kHome);
  }
  // A replica is cut off from the judge once that has refused the version itself.
  Result<size_t> sweep_without(size_t judge, size_t away, uint8_t version) {
    Result<size_t> swept = size_t{0};
    Scope scope;
    scope.spawn(sweep_into(*orphans[judge], &swept));
    REQUIRE(loop.run_until([&] { return refused(judge, version); }));
    net.cut_both(nodes[judge].id, nodes[away].id);
    loop.run(scope.join());
    return swept;
  }

  static rows::Extent extent(uint8_t version) {
    rows::Extent extent;
    extent.set_version(std::string(block(version, 0).version.view()));
    extent.set_home(kHome);
    extent.set_block_bytes(kOrphanBytes);
    extent.set_size(3 * kOrphanBytes);
    return extent;
  }
  static rows::HeadRow head(uint8_t version) {
    rows::HeadRow head;
    head.set_version(std::string(block(version, 0).version.view()));
    *head.add_extents() = extent(version);
    return head;
  }
  static Entry entry(std::string row, uint64_t counter = 1) {
    Entry entry;
    entry.rank.ballot = {1, counter, 7, 1};
    entry.rank.seq = 1;
    entry.row = std::move(row);
    return entry;
  }
  // What a replica does with an Accept from the partition's holder.
  bool accept(size_t at, TableId table, std::string key, std::string row, uint64_t counter = 1) {
    Acceptor acceptor(*nodes[at].node.kv, set);
    auto outcome = acceptor.accept({table, kHome, std::move(key)}, entry(std::move(row), counter),
                                   Companions{}, {}, Fence{}, 1);
    if (outcome.reply.answer != Answer::kYes) return false;
    REQUIRE(loop.run(nodes[at].node.kv->write(std::move(outcome.batch))));
    return true;
  }
  bool accept_head(size_t at, uint8_t version) {
    return accept(at, TableId::kHeads, "key", head(version).SerializeAsString());
  }
  // An object whose manifest names the blocks of `part`.
  static rows::HeadRow long_head(uint8_t version) {
    rows::HeadRow head;
    head.set_version(std::string(block(version, 0).version.view()));
    head.add_chunk_offset(0);
    return head;
  }
  static std::string manifest_key(uint8_t version) {
    return attachment_store_key(kHome, block(version, 0).version, manifest_suffix(0));
  }
  void write_manifest(size_t at, uint8_t version, uint8_t part) {
    rows::ManifestChunk chunk;
    *chunk.add_parts()->add_extents() = extent(part);
    write(at, manifest_key(version), chunk.SerializeAsString());
  }
  bool has_manifest(size_t at, uint8_t version) {
    auto stored = nodes[at].node.kv->get(manifest_key(version));
    return stored && stored->has_value();
  }
  void write(size_t at, std::string key, std::string value) {
    WriteBatch batch;
    batch.put(std::move(key), std::move(value));
    REQUIRE(loop.run(nodes[at].node.kv->write(std::move(batch))));
  }

  GarbageClock garbage;
  ObjectTables tables;
  TableSet set;
  std::map<size_t, std::unique_ptr<Orphans>> orphans;
};

}  // namespace

TEST_CASE("orphans: old blocks without any row go on every replica, young ones stay") {
  OrphanCluster c(1);
  c.fill(1);
  EXPECT(*c.sweep(0) == 0);
  c.loop.run_for(kAge);
  c.fill(2);
  EXPECT(*c.sweep(0) == 0);  // in the same segment: what was written last counts for all of it
  c.loop.run_for(kAge + seconds(1));
  EXPECT(*c.sweep(1) == 2);
  EXPECT(c.held(1) == 0);
  EXPECT(c.held(2) == 0);
  for (size_t at = 0; at < 3; ++at) {
    EXPECT(c.refused(at, 1));
    EXPECT_FALSE(c.accept_head(at, 1));
  }
  EXPECT(c.put(0, block(1, 7)).is(ErrorCode::kStale));
  EXPECT(*c.sweep(0) == 0);
}

TEST_CASE("orphans: a repair ends when no row names the block and nobody has it") {
  OrphanCluster c(1);
  REQUIRE(c.accept_head(1, 2));
  RepairQueue& repairs = c.nodes[0].service->repairs();
  for (const uint8_t version : {1, 2}) repairs.add({kHome, block(version, 0)});
  EXPECT(*c.sweep(0) == 0);
  c.loop.run_for(kAge + seconds(1));
  EXPECT(*c.sweep(0) == 1);
  EXPECT((c.refused(0, 1) && !c.refused(0, 2)));
}

TEST_CASE("orphans: nothing is judged while any node keeps a row for others") {
  OrphanCluster c(9);
  c.fill(1);
  c.loop.run_for(kAge + seconds(1));
  std::string hint = table_begin(TableId::kHints);
  hint += "anything";
  c.write(2, hint, "a row of a partition that was out of reach");
  EXPECT(c.sweep(0).is(ErrorCode::kUnavailable));
  EXPECT(c.held(1) == 9);
  EXPECT_FALSE(c.refused(0, 1));
  WriteBatch handed_over;
  handed_over.erase(hint);
  REQUIRE(c.loop.run(c.nodes[2].node.kv->write(std::move(handed_over))));
  EXPECT(*c.sweep(0) == 1);
  EXPECT(c.held(1) == 0);
}

TEST_CASE(
    "orphans: a row of any kind and state, at one replica only, keeps the blocks everywhere") {
  OrphanCluster c(2);
  for (uint8_t version = 1; version <= 6; ++version) c.fill(version, version == 2 ? 5 : 0);
  c.loop.run_for(kAge + seconds(1));
  REQUIRE(c.accept_head(2, 1));  // not committed, not on a quorum
  rows::PartRow part;
  *part.mutable_part()->add_extents() = OrphanCluster::extent(2);
  REQUIRE(c.accept(1, TableId::kParts, "part", part.SerializeAsString()));
  c.write_manifest(2, 77, 3);
  REQUIRE(c.accept(2, TableId::kHeads, "long", OrphanCluster::long_head(77).SerializeAsString()));
  rows::GarbageRow garbage;
  garbage.set_table(static_cast<uint32_t>(TableId::kHeads));
  garbage.set_partition(kHome);
  garbage.set_row(OrphanCluster::head(4).SerializeAsString());
  c.write(0, table_begin(TableId::kGarbage) + "12345678", garbage.SerializeAsString());
  c.write(1, register_store_key(block_ref_key(kHome, block(5, 0).version, block(78, 0).version)),
          encode_entry(OrphanCluster::entry("+")));
  for (size_t at = 0; at < 3; ++at) {
    auto swept = c.sweep(at);
    REQUIRE(swept);
    EXPECT(*swept == (at == 0 ? 1 : 0));  // number 6
  }
  EXPECT(c.held(6) == 0);
  for (uint8_t version = 1; version <= 5; ++version) {
    CAPTURE(version);
    EXPECT(c.held(version) == 9);
    for (size_t at = 0; at < 3; ++at) EXPECT_FALSE(c.refused(at, version));
  }
  // So the row that one replica has can still be chosen.
  EXPECT(c.accept_head(0, 1));
  EXPECT(c.accept_head(1, 1));
}

TEST_CASE("orphans: a manifest without its head keeps nothing, and goes itself") {
  OrphanCluster c(10);
  c.fill(1, 5);
  c.write_manifest(2, 77, 1);  // the head was written to the others, and displaced there
  c.loop.run_for(kAge + seconds(1));
  EXPECT(*c.sweep(2) == 1);
  EXPECT(c.held(1) == 0);
  EXPECT(c.has_manifest(2, 77));  // its head may be on its way
  c.loop.run_for(kAge);
  EXPECT(*c.sweep(2) == 1);
  EXPECT_FALSE(c.has_manifest(2, 77));
  // No late head comes to stand without it.
  EXPECT_FALSE(
      c.accept(0, TableId::kHeads, "long", OrphanCluster::long_head(77).SerializeAsString()));
  EXPECT(*c.sweep(2) == 0);
}

TEST_CASE("orphans: an upload that is being completed keeps the manifest and its parts") {
  OrphanCluster c(11);
  c.fill(1, 5);
  for (size_t at = 0; at < 3; ++at) c.write_manifest(at, 77, 1);
  rows::UploadRow upload;
  upload.set_state(rows::UploadRow::COMPLETING);
  upload.set_head(OrphanCluster::long_head(77).SerializeAsString());
  REQUIRE(c.accept(1, TableId::kUploads, "upload", upload.SerializeAsString()));
  for (int hours = 0; hours < 3; ++hours) {
    c.loop.run_for(kAge + seconds(1));
    for (size_t at = 0; at < 3; ++at) EXPECT(*c.sweep(at) == 0);
  }
  EXPECT(c.held(1) == 9);
  for (size_t at = 0; at < 3; ++at) EXPECT(c.has_manifest(at, 77));
}

TEST_CASE("orphans: while a head's manifest is missing anything may be named by it") {
  OrphanCluster c(12);
  c.fill(1, 5);
  REQUIRE(c.accept(1, TableId::kHeads, "long", OrphanCluster::long_head(77).SerializeAsString()));
  c.loop.run_for(kAge + seconds(1));
  EXPECT(*c.sweep(0) == 0);
  EXPECT(c.held(1) == 9);
  c.write_manifest(1, 77, 2);
  EXPECT(*c.sweep(0) == 1);
}

TEST_CASE("orphans: nothing goes while a replica is away, an Accept is refused meanwhile") {
  OrphanCluster c(3);
  c.fill(1);
  c.loop.run_for(kAge + seconds(1));
  EXPECT_FALSE(c.sweep_without(0, 2, 1));
  EXPECT(c.held(1) == 9);
  EXPECT(c.refused(0, 1));
  EXPECT_FALSE(c.accept_head(0, 1));  // the late Accept
  // It was accepted where nobody had refused: known there, so all take it.
  REQUIRE(c.accept_head(2, 1));
  c.net.heal();
  EXPECT(*c.sweep(0) == 0);
  EXPECT(c.held(1) == 9);
  for (size_t at = 0; at < 3; ++at) EXPECT(c.accept_head(at, 1));
}

TEST_CASE("orphans: an Accept at any moment of a judgement") {
  // The Accept reaches one replica `delay` after the judgement began: either it is refused there
  // and the blocks go, or it stands and all blocks stay.
  size_t took = 0, gone = 0;
  for (int64_t step = 0; step < 60; ++step) {
    CAPTURE(step);
    OrphanCluster c(static_cast<uint64_t>(100 + step));
    for (BlockMember& m : c.nodes) {
      m.node.host.disk.faults.latency_min = std::chrono::microseconds(200);
      m.node.host.disk.faults.latency_max = std::chrono::milliseconds(2);
    }
    c.fill(1);
    c.loop.run_for(kAge + seconds(1));
    size_t at = static_cast<size_t>(step % 3);
    Scope scope;
    Result<size_t> swept = size_t{0};
    scope.spawn(OrphanCluster::sweep_into(*c.orphans[0], &swept));
    c.loop.run_for(std::chrono::microseconds(300 * step));
    bool accepted = c.accept_head(at, 1);
    c.loop.run(scope.join());
    REQUIRE(swept);
    c.loop.run_for(seconds(1));
    if (accepted) {
      ++took;
      EXPECT(*swept == 0);
      EXPECT(c.held(1) == 9);
      for (size_t i = 0; i < 3; ++i) EXPECT(c.accept_head(i, 1));
    } else {
      ++gone;
      EXPECT(*swept == 1);
      EXPECT(c.held(1) == 0);
      for (size_t i = 0; i < 3; ++i) EXPECT_FALSE(c.accept_head(i, 1));
    }
  }
  EXPECT(took > 5);
  EXPECT(gone > 5);
}

TEST_CASE("orphans: a judge that crashed goes on, one that left is replaced") {
  OrphanCluster c(4);
  c.fill(1);
  c.loop.run_for(kAge + seconds(1));
  EXPECT_FALSE(c.sweep_without(0, 2, 1));
  c.restart(0);
  c.net.heal();
  EXPECT(*c.sweep(1) == 0);  // that is node 0's case
  EXPECT(c.held(1) == 9);
  c.loop.run_for(kAge + seconds(1));
  EXPECT(*c.sweep(0) == 1);
  EXPECT(c.held(1) == 0);

  c.fill(2);
  c.loop.run_for(kAge + seconds(1));
  EXPECT_FALSE(c.sweep_without(0, 2, 2));
  c.net.heal();
  for (BlockMember& m : c.nodes) m.topology.adopt(c.state(3, {1, 2}));
  EXPECT(*c.sweep(1) == 1);
  EXPECT_FALSE(c.holds(1, block(2, 0)));
  EXPECT_FALSE(c.holds(2, block(2, 0)));
}

TEST_CASE("orphans: who missed the last word judges for itself") {
  OrphanCluster c(5);
  c.fill(1);
  c.loop.run_for(kAge + seconds(1));
  // c answers the question, but hears nothing afterwards.
  std::string pending;
  c.net.cut(c.nodes[0].id, c.nodes[2].id);
  EXPECT_FALSE(c.sweep(0));
  c.net.heal();
  REQUIRE(c.loop.run(c.nodes[0].service->drop_local(kHome, block(1, 0).version)));
  REQUIRE(c.loop.run(c.nodes[1].service->drop_local(kHome, block(1, 0).version)));
  EXPECT(c.holds(2, block(1, 0)));
  EXPECT(*c.sweep(2) == 1);
  EXPECT(c.held(1) == 0);
}

TEST_CASE("orphans: a committed row from another replica lifts a refusal") {
  OrphanCluster c(6);
  c.fill(1);
  c.write(0, refused_store_key(block(1, 0).version), "");
  Acceptor acceptor(*c.nodes[0].node.kv, c.set);
  Entry entry = OrphanCluster::entry(OrphanCluster::head(1).SerializeAsString());
  entry.committed = true;
  WriteBatch batch;
  REQUIRE(acceptor.merge({TableId::kHeads, kHome, "key"}, entry, {}, batch));
  REQUIRE(c.loop.run(c.nodes[0].node.kv->write(std::move(batch))));
  EXPECT_FALSE(c.refused(0, 1));
}

TEST_CASE("orphans: garbage and references keep their blocks, on whichever page they are") {
  OrphanCluster c(31);
  for (uint8_t version = 1; version <= 4; ++version) c.fill(version);
  auto garbage_of = [](uint8_t version) {
    rows::GarbageRow garbage;
    garbage.set_table(static_cast<uint32_t>(TableId::kHeads));
    garbage.set_partition(kHome);
    garbage.set_row(OrphanCluster::head(version).SerializeAsString());
    return garbage.SerializeAsString();
  };
  auto add_reference = [&c](const VersionId& owner) {
    c.write(1, register_store_key(block_ref_key(kHome, owner, owner)),
            encode_entry(OrphanCluster::entry(block_ref_row({std::string(owner.view())}))));
  };
  for (int i = 0; i < 600; ++i) {
    c.write(1, garbage_prefix(1) + std::to_string(i), garbage_of(9));
    c.write(1, parked_garbage_prefix(kHome) + std::to_string(i), garbage_of(9));
    VersionId earlier = c.seed.id<VersionId>();
    earlier.bytes[0] = 0;
    add_reference(earlier);
  }
  c.write(1, garbage_prefix(2), garbage_of(1));
  c.write(1, parked_garbage_prefix(kHome) + "z", garbage_of(2));
  add_reference(block(3, 0).version);
  c.loop.run_for(kAge + seconds(1));
  EXPECT(*c.sweep(0) == 1);
  for (uint8_t version = 1; version <= 3; ++version) EXPECT(c.held(version) == 9);
  const KvVersion writes = c.nodes[1].node.kv->visible_version();
  EXPECT(*c.sweep(1) == 0);
  EXPECT(c.nodes[1].node.kv->visible_version() == writes);
}

TEST_CASE("orphans: a judge waits for a replica that needs minutes") {
  OrphanCluster c(32);
  c.fill(1), c.fill(2);
  REQUIRE(c.accept_head(2, 2));
  c.loop.run_for(kAge + seconds(1));
  c.nodes[2].node.host.disk.faults.sync_latency = seconds(100);
  EXPECT(c.sweep(0).value_or(0) == 1);
  c.nodes[2].node.host.disk.faults.sync_latency = seconds(0);
  c.loop.run_for(minutes(10));
  EXPECT(c.held(1) == 0);
  EXPECT(c.held(2) == 9);
}

TEST_CASE("a version filter contains all that was added, and little else") {
  for (const int count : {100, 16'384, 16'385, 500'000}) {
    VersionFilter filter(7);
    SimRng added(1), again(1), others(2);
    for (int i = 0; i < count; ++i) filter.add(added.id<VersionId>());
    int found = 0, wrong = 0;
    for (int i = 0; i < count; ++i) {
      found += filter.may_contain(again.id<VersionId>());
      wrong += filter.may_contain(others.id<VersionId>());
    }
    EXPECT(found == count);
    EXPECT(wrong <= count / 10'000);
  }
}

TEST_CASE("a pending refusal neither stands in for a block nor holds up its hand-over") {
  OrphanCluster c(31);
  const BlockId id = block(1, 0);
  for (const size_t at : {1, 2}) c.write(at, refused_store_key(id.version), "pending");
  REQUIRE(c.nodes[0].node.put_now(id, kOrphanBytes));
  for (BlockMember& member : c.nodes) member.topology.adopt(c.state(2, {1, 2}));
  HandOver hand_over(c.nodes[0].node.host.runtime(), c.nodes[0].topology, *c.nodes[0].service);
  REQUIRE(c.loop.run(hand_over.purge(kHome, c.loop.after(seconds(60)))));
  EXPECT((!c.holds(0, id) && c.holds(1, id) && c.holds(2, id)));
  EXPECT_FALSE(c.put(1, block(1, 1)));
}
