// Change logs and deferred batches across power cuts.
#include <map>
#include <string>

#include "store/meta/change_log.h"
#include "store/meta/keyspace.h"
#include "store/meta/patches.h"
#include "tests/unit/store/block/block_node.h"

using namespace covey;

namespace {

struct LoggedStore {
  explicit LoggedStore(uint64_t number) : seed(number) { start(); }
  ~LoggedStore() { node.stop(); }

  void start() {
    REQUIRE(node.start());
    log().page_bytes = 100;
  }
  ChangeLog& log() const { return change_log_of(*node.kv); }
  static WriteBatch head(const std::string& key) {
    WriteBatch batch;
    batch.put(table_begin(TableId::kHeads) + std::string(2, '\0') + key, "row");
    return batch;
  }
  Status put(const std::string& key) { return loop.run(node.kv->write(head(key))); }
  // Each key after `from`, by the offset at which its entry ends.
  std::map<uint64_t, std::string> entries(LogPosition from) const {
    std::map<uint64_t, std::string> keys;
    while (from != log().end(0)) {
      const auto page = log().read(0, from, log().end(0), 1);
      REQUIRE(page);
      from = page->next;
      keys[from.offset] = page->places.begin()->substr(1);
    }
    return keys;
  }

  SimLoop loop;
  SimRng seed;
  BlockNode node{loop, seed, "a"};
};

}  // namespace

TEST_CASE("change log: after any power cut, each durable entry has the offset that it had") {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    LoggedStore t(seed);
    SimRng rng = t.seed.split("test");
    t.node.fold_bytes = 4 * kKiB;
    t.log().subscribe(0, rng.id<NodeId>(), {});
    const LogPosition begin = t.log().end(0);
    std::map<uint64_t, std::string> durable;
    for (int life = 0; life < 5; ++life) {
      if (life > 0) t.node.host.disk.crash_after(rng.below(150));
      for (int i = 0; i < 60; ++i) {
        const std::string key = std::to_string(rng.below(1000));
        if (t.put(key)) durable[t.log().end(0).offset] = key;
      }
      t.node.host.disk.crash_after(UINT64_MAX);
      t.node.cut_power();
      t.start();
      REQUIRE(t.log().contains(0, begin));
      const std::map<uint64_t, std::string> found = t.entries(begin);
      EXPECT(std::ranges::includes(found, durable));
    }
  }
}

TEST_CASE("change log: logs that the last fold has not saved are ignored") {
  LoggedStore t(1);
  t.log().subscribe(0, NodeId(), {});
  const LogPosition begin = t.log().end(0);
  REQUIRE(t.put("a"));
  REQUIRE(t.loop.run(t.node.kv->fold()));
  REQUIRE(t.put("b"));
  t.node.stop();
  ++t.node.rows.position->sequence;  // an older release has folded "b"
  t.start();
  EXPECT_FALSE(t.log().contains(0, begin));
  t.log().subscribe(0, NodeId(), {});  // a new log has the same offset
  EXPECT_FALSE(t.log().contains(0, begin));
}

TEST_CASE("a replayed patch changes only the version of the row that it was made for") {
  LoggedStore t(1);
  const std::string key = LoggedStore::head("a").ops().front().key;
  REQUIRE(t.put("a"));
  REQUIRE(t.loop.run(t.node.kv->fold()));
  WriteBatch patched;
  patched.put(key, "raw");
  REQUIRE(write_patched(*t.node.kv, std::move(patched), 1));
  REQUIRE(t.put("b"));
  t.node.cut_power();
  const MemoryRows folded = t.node.rows;
  t.node.options.boot = 1;  // so that the next start does not fold
  t.start();
  EXPECT(t.node.kv->get(key).value().value().bytes == "raw");
  t.node.cut_power();
  t.node.rows = folded;
  t.node.rows.rows[key] = "new";
  t.start();
  EXPECT(t.node.kv->get(key).value().value().bytes == "new");
}

TEST_CASE("a deferred batch causes no sync, and is durable with the next one that is awaited") {
  LoggedStore t(1);
  const auto has = [&t](const std::string& key) {
    return t.node.kv->get(LoggedStore::head(key).ops().front().key).value().has_value();
  };
  t.loop.run_for(std::chrono::seconds(1));
  const uint64_t syncs = t.node.host.disk.syncs_done();
  REQUIRE(t.node.kv->write_deferred(LoggedStore::head("first")));
  REQUIRE(t.put("awaited"));
  REQUIRE(t.node.kv->write_deferred(LoggedStore::head("last")));
  t.loop.run_for(std::chrono::seconds(1));
  EXPECT(has("last"));
  EXPECT(t.node.host.disk.syncs_done() == syncs + 1);
  t.node.cut_power();
  t.start();
  EXPECT(has("first"));
  EXPECT_FALSE(has("last"));
}
