// Control tables: what a node holds may be old, and it knows whether it is.
#include "store/table/control_store.h"

#include "store/crypt/encryption_keys.h"
#include "tests/unit/store/sync/sync_cluster.h"

using namespace covey;

namespace {

// Refuses writes on demand, as a store does whose disk is behind.
class RefusingKv final : public Kv {
 public:
  explicit RefusingKv(Kv& kv) : kv_(kv) {}
  bool refuses = false;

  Task<Status> write(WriteBatch batch) override {
    if (refuses) co_return fail(ErrorCode::kOverloaded, "the disk is behind");
    co_return co_await kv_.write(std::move(batch));
  }
  Result<std::optional<KvValue>> get(std::string_view key) override { return kv_.get(key); }
  std::unique_ptr<KvIterator> scan(std::string begin, std::string end) override {
    return kv_.scan(std::move(begin), std::move(end));
  }
  Status write_deferred(WriteBatch batch) override { return kv_.write_deferred(std::move(batch)); }
  Status write_unlogged(WriteBatch batch) override { return kv_.write_unlogged(std::move(batch)); }
  Task<Status> durable(KvVersion version) override { return kv_.durable(version); }
  KvVersion visible_version() const override { return kv_.visible_version(); }
  uint64_t durable_sequence() const override { return kv_.durable_sequence(); }
  Task<Status> fold() override { return kv_.fold(); }
  Task<Result<KvSnapshot>> snapshot(std::string path, uint64_t speed) override {
    return kv_.snapshot(std::move(path), speed);
  }

 private:
  Kv& kv_;
};

// A control store on every node of a cluster of three members, and of others that are none.
struct Tables : SyncCluster {
  explicit Tables(size_t nodes_all = 3, size_t members = 3) : SyncCluster(nodes_all) {
    auto fewer = std::make_shared<LayoutState>(*state);
    fewer->current.members.resize(members);
    for (size_t i = 0; i < nodes_all; ++i) {
      nodes[i]->topology->adopt(fewer);
      open(i);
    }
  }
  Scope late;
  ~Tables() {
    loop.run(work.join());
    loop.run(late.join());
    for (auto& one : all) loop.run(one->peers->idle());
    for (auto& store : stores) store.reset();
  }
  void open(size_t i) {
    auto& one = *nodes[i]->now;
    stores.resize(nodes.size());
    disks.resize(nodes.size());
    disks[i] = std::make_unique<RefusingKv>(*one.kv);
    stores[i] = std::make_unique<ControlStore>(one.runtime, late, *disks[i], *one.peers,
                                               *nodes[i]->topology);
    CHECK(stores[i]->load().has_value());
  }
  void cut(size_t i) {
    for (size_t k = 0; k < nodes.size(); ++k)
      if (k != i) net.cut(nodes[i]->id, nodes[k]->id), net.cut(nodes[k]->id, nodes[i]->id);
  }
  bool put(size_t i, std::string key, std::string value) {
    return loop.run(stores[i]->put("keys", std::move(key), std::move(value), soon())).has_value();
  }
  bool remove(size_t i, std::string key) {
    return loop.run(stores[i]->remove("keys", std::move(key), soon())).has_value();
  }
  bool rewrite(size_t i, std::string key, std::string value) {
    return loop.run(stores[i]->rewrite("keys", std::move(key), std::move(value), soon()))
        .has_value();
  }
  bool confirm(size_t i) { return loop.run(stores[i]->confirm(soon(5))).has_value(); }
  std::string get(size_t i, std::string key) { return stores[i]->get("keys", key).value_or("-"); }

  Task<void> confirm_and_look(size_t i, std::string key, std::vector<std::string>& seen) {
    Status sure = co_await stores[i]->confirm(soon());
    seen.push_back(sure ? get(i, key) : "unsure");
  }
  // Appends a letter to row "k", and to `acknowledged` if that succeeds.
  Task<void> append(size_t i, char letter, Duration delay, std::string& acknowledged) {
    co_await loop.sleep(delay);
    const std::optional<std::string> old = stores[i]->get("keys", "k");
    const Status done =
        co_await stores[i]->replace("keys", "k", old, old.value_or("") + letter, soon(5));
    if (done) acknowledged += letter;
  }
  Task<void> create(size_t i, std::string key, std::string& winners) {
    const Status done =
        co_await stores[i]->replace("keys", key, std::nullopt, std::to_string(i), soon(15));
    if (done) winners += std::to_string(i);
  }
  void abandon_claim(size_t i, std::string_view key) {
    const std::string name = ControlLock::name_of("keys", key);
    REQUIRE(loop.run(stores[i]->put("lock-claims", nodes[i]->id.hex(), name, soon())));
  }
  // What a restart would find.
  std::string stored(size_t i, std::string key) {
    open(i);
    return get(i, std::move(key));
  }
  bool run_job(size_t i) {
    const Job job = stores[i]->job();
    return loop.run(job.pass(work)).has_value();
  }
  std::vector<std::unique_ptr<RefusingKv>> disks;
  std::vector<std::unique_ptr<ControlStore>> stores;
  Scope work;
};

}  // namespace

TEST_CASE("a node that is no member learns what it lacks before it denies it") {
  Tables c(4, 3);
  REQUIRE(c.put(0, "k", "v"));
  EXPECT(c.get(3, "k") == "-");  // writes are pushed to members only
  REQUIRE(c.confirm(3));
  EXPECT(c.get(3, "k") == "v");
  REQUIRE(c.loop.run(c.stores[1]->remove("keys", "k", c.soon())).has_value());
  REQUIRE(c.confirm(3));
  EXPECT(c.get(3, "k") == "-");
}

TEST_CASE("a failed write of a node that is no member spreads, too") {
  Tables c(4, 3);
  c.cut(3);
  EXPECT_FALSE(c.put(3, "k", "v"));
  c.net.heal();
  REQUIRE(c.run_job(3));
  for (size_t i = 0; i < 3; ++i) EXPECT(c.get(i, "k") == "v");
}

TEST_CASE("a row that the disk refused is stored before it counts as durable") {
  Tables c;
  c.disks[2]->refuses = true;
  REQUIRE(c.put(0, "k", "v"));
  EXPECT(c.get(2, "k") == "v");
  EXPECT_FALSE(c.loop.run(c.stores[2]->catch_up(c.soon())).has_value());
  c.disks[2]->refuses = false;
  REQUIRE(c.loop.run(c.stores[2]->catch_up(c.soon())).has_value());
  EXPECT(c.stored(2, "k") == "v");
}

TEST_CASE("a node alone stores later what its disk refused") {
  Tables c(3, 1);
  c.disks[0]->refuses = true;
  EXPECT_FALSE(c.put(0, "k", "v"));
  c.disks[0]->refuses = false;
  REQUIRE(c.run_job(0));
  EXPECT(c.stored(0, "k") == "v");
}

TEST_CASE("without a majority of the members nothing is confirmed") {
  Tables c(4, 3);
  REQUIRE(c.confirm(0));
  c.cut(0);
  EXPECT_FALSE(c.confirm(0));
  c.net.heal();
  c.cut(1), c.cut(2);
  EXPECT_FALSE(c.confirm(0));
  EXPECT_FALSE(c.confirm(3));
  c.net.heal();
  EXPECT(c.confirm(0));
  EXPECT(c.confirm(3));
}

TEST_CASE("a comparison ends at its caller's deadline, and who has more time gets another") {
  Tables c;
  REQUIRE(c.put(0, "k", "v"));
  c.cut(0);
  std::vector<std::string> seen;
  const TimePoint deadline = c.loop.after(std::chrono::milliseconds(500));
  Scope hasty;
  hasty.spawn([](Tables& all, TimePoint until) -> Task<void> {
    const Status sure = co_await all.stores[0]->confirm(until);
    EXPECT(sure.is(ErrorCode::kUnavailable));
  }(c, deadline));
  c.work.spawn(c.confirm_and_look(0, "k", seen));
  c.loop.run_for(std::chrono::milliseconds(400));
  c.net.heal();
  c.loop.run(hasty.join());
  EXPECT(c.loop.now() == deadline);
  c.loop.run(c.work.join());
  EXPECT(seen == std::vector<std::string>{"v"});
}

TEST_CASE("a member that missed a write does not deny it") {
  Tables c;
  c.cut(2);
  REQUIRE(c.put(0, "k", "v"));
  EXPECT_FALSE(c.confirm(2));
  c.net.heal();
  EXPECT(c.get(2, "k") == "-");
  c.cut(1);  // of the other two one suffices, whichever
  REQUIRE(c.confirm(2));
  EXPECT(c.get(2, "k") == "v");
}

TEST_CASE("members under another layout prove nothing") {
  Tables c(5, 3);
  LayoutState later = *c.nodes[0]->topology->layout();
  later.epoch += 2;
  later.current = c.state->current;  // all five
  for (size_t i : {0, 1, 3, 4}) c.adopt(i, later);
  REQUIRE(c.confirm(0));
  // Node 2 knows of three members only, two of which have gone on.
  EXPECT_FALSE(c.confirm(2));
  c.adopt(2, later);
  EXPECT(c.confirm(2));
}

TEST_CASE("while the layout is joint a majority of both sets is needed") {
  Tables c(5, 3);
  LayoutState joint = *c.nodes[0]->topology->layout();
  joint.epoch += 1;
  joint.next = c.state->current;
  joint.next->version += 1;
  std::erase_if(joint.next->members,
                [&](const Member& m) { return m.id == c.nodes[0]->id || m.id == c.nodes[1]->id; });
  for (size_t i = 0; i < 5; ++i) c.adopt(i, joint);
  EXPECT(c.confirm(0));
  c.cut(3), c.cut(4);  // of the next set only node 2 is left
  EXPECT_FALSE(c.confirm(0));
}

TEST_CASE("many questions at once cost one comparison or two, and none is answered too early") {
  Tables c(4, 3);
  std::vector<std::string> seen, early;
  REQUIRE(c.put(0, "k", "v"));
  size_t messages = 0;
  c.net.on_arrival([&](const NodeId&, const NodeId&, uint8_t, std::string_view) { ++messages; });
  c.work.spawn(c.confirm_and_look(3, "k", early));  // under way when the others come
  for (int i = 0; i < 100; ++i) c.work.spawn(c.confirm_and_look(3, "k", seen));
  c.loop.run(c.work.join());
  c.net.on_arrival({});
  EXPECT(std::count(seen.begin(), seen.end(), "v") == 100);
  EXPECT(messages < 20);
}

TEST_CASE("a rewritten row takes the old one's place, and loses against what was written since") {
  Tables c;
  REQUIRE(c.put(0, "kept", "a"));
  REQUIRE(c.put(0, "gone", "a"));
  REQUIRE(c.put(0, "changed", "a"));
  for (const char* value : {"b", "c"}) {
    REQUIRE(c.rewrite(1, "kept", value));
    for (size_t i = 0; i < 3; ++i) EXPECT(c.get(i, "kept") == value);
  }
  c.cut(2);
  REQUIRE(c.remove(0, "gone"));
  REQUIRE(c.put(1, "changed", "b"));
  EXPECT_FALSE(c.rewrite(2, "gone", "sealed anew"));  // here only, for nobody else answers
  EXPECT_FALSE(c.rewrite(2, "changed", "sealed anew"));
  EXPECT(c.get(2, "gone") == "sealed anew");
  c.net.heal();
  for (size_t i = 0; i < 3; ++i) REQUIRE(c.confirm(i));
  REQUIRE(c.loop.run(c.stores[0]->sync_with(c.nodes[2]->id)).has_value());
  for (size_t i = 0; i < 3; ++i) {
    EXPECT(c.get(i, "gone") == "-");
    if (i != 2) EXPECT(c.get(i, "changed") == "b");
  }
  REQUIRE(c.loop.run(c.stores[2]->sync_with(c.nodes[0]->id)).has_value());
  EXPECT(c.get(2, "changed") == "b");
  EXPECT_FALSE(c.rewrite(0, "gone", "x"));
  EXPECT_FALSE(c.rewrite(0, "never", "x"));
  for (int i = 0; i < 300; ++i) REQUIRE(c.rewrite(0, "kept", std::to_string(i)));
  EXPECT(c.get(2, "kept") == "299");
}

TEST_CASE("a change that a gateway has missed is sent again") {
  Tables c(4, 3);
  auto layout = std::make_shared<LayoutState>(*c.nodes[0]->topology->layout());
  layout->gateways.push_back({c.nodes[3]->id, "gateway"});
  for (auto& node : c.nodes) node->topology->adopt(layout);
  MissedPushes& missed = c.stores[0]->missed();
  REQUIRE(c.put(0, "k", "v"));
  EXPECT(missed.by_node().empty());
  c.cut(3);
  REQUIRE(c.remove(0, "k"));
  EXPECT(missed.by_node().contains(c.nodes[3]->id));
  EXPECT(c.get(3, "k") == "v");
  SUBCASE("by the node that made it") {
    Jobs jobs(c.loop);
    Scope scope;
    missed.start(jobs, scope);
    c.loop.run_for(std::chrono::seconds(10));
    EXPECT(missed.by_node().size() == 1);
    c.net.heal();
    c.loop.run_for(std::chrono::seconds(5));
    EXPECT(missed.by_node().empty());
    scope.request_stop();
    c.loop.run(scope.join());
  }
  SUBCASE("by another member") {
    c.net.heal();
    EXPECT(c.run_job(1));
  }
  EXPECT(c.get(3, "k") == "-");
}

TEST_CASE("a silent member does not use up the time of the first write under a new key") {
  using namespace std::chrono_literals;
  Tables t;
  EncryptionKeys keys(*t.stores[0], t.loop, {std::string(32, 's')});
  t.net.clog(t.nodes[0]->id, t.nodes[2]->id, t.loop.after(60s));
  t.net.clog(t.nodes[0]->id, t.nodes[1]->id, t.loop.after(500ms));
  const TimePoint began = t.loop.now();
  EXPECT(t.loop.run(keys.ready(std::string(kServerKey), t.soon(4))).has_value());
  EXPECT(t.loop.now() - began < 3s);
  // Three steps share this deadline, too.
  EXPECT(t.loop.run(keys.create("named", "", t.soon(4))).has_value());
  EXPECT(t.stores[0]->missed().by_node().contains(t.nodes[2]->id));
  t.loop.run_for(61s);  // the delayed calls arrive while their receiver exists
}

TEST_CASE("concurrent compare-and-set calls lose no acknowledged change") {
  Tables c(4, 3);
  for (int round = 0; round < 200; ++round) {
    c.net.heal();
    REQUIRE(c.put(2, "k", ""));
    for (size_t i = 0; i < 4; ++i) REQUIRE(c.confirm(i));
    if (round % 2 == 1)
      c.net.cut(c.nodes[0]->id, c.nodes[1]->id), c.net.cut(c.nodes[1]->id, c.nodes[0]->id);
    std::string acknowledged;
    Scope writers;
    for (int n = 0; n < 6; ++n) {
      const Duration delay = std::chrono::microseconds(n * round * round * 10);
      writers.spawn(c.append(n % 4, static_cast<char>('a' + n), delay, acknowledged));
    }
    c.loop.run(writers.join());
    c.loop.run_for(std::chrono::seconds(5));
    REQUIRE(c.confirm(2));
    if (round % 2 == 0) EXPECT_FALSE(acknowledged.empty());
    for (const char letter : acknowledged) EXPECT(c.get(2, "k").find(letter) != std::string::npos);
  }
}

TEST_CASE("the claim of a crashed node blocks changes only until it expires or is withdrawn") {
  Tables c;
  c.abandon_claim(1, "k");
  std::string acknowledged;
  c.loop.run(c.append(0, 'a', {}, acknowledged));
  SUBCASE("expired") { c.loop.run_for(ControlLock::kClaimLifetime); }
  SUBCASE("expired before a restart") {
    c.loop.run_for(ControlLock::kClaimLifetime);
    REQUIRE(c.run_job(2));
    c.open(0);
  }
  SUBCASE("withdrawn") { REQUIRE(c.run_job(1)); }
  c.loop.run(c.append(0, 'b', {}, acknowledged));
  EXPECT(acknowledged == "b");
  EXPECT(c.get(2, "k") == "b");
}

TEST_CASE("the claim of a crashed node does not block other rows") {
  Tables c;
  c.abandon_claim(1, "k");
  EXPECT(c.loop.run(c.stores[0]->replace("keys", "other", std::nullopt, "v", c.soon(5))));
  EXPECT(c.loop.run(c.stores[0]->replace("iam", "k", std::nullopt, "v", c.soon(5))));
}

TEST_CASE("each row is created exactly once while three nodes compete for hundreds of them") {
  constexpr size_t kRows = 300;  // more than one node may claim at once
  for (int round = 0; round < 6; ++round) {
    Tables c;
    if (round % 2 == 1)
      c.net.cut(c.nodes[0]->id, c.nodes[1]->id), c.net.cut(c.nodes[1]->id, c.nodes[0]->id);
    std::vector<std::string> winners(kRows);
    Scope creators;
    for (size_t row = 0; row < kRows; ++row) {
      for (size_t i = 0; i < 3; ++i) creators.spawn(c.create(i, std::to_string(row), winners[row]));
      c.loop.run_for(std::chrono::milliseconds(round));
    }
    c.loop.run(creators.join());
    REQUIRE(c.confirm(2));
    for (size_t row = 0; row < kRows; ++row) EXPECT(c.get(2, std::to_string(row)) == winners[row]);
  }
}
