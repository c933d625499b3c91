// Listings among tombstones and hidden rows: what they show, and how many rows they read.
#include <fmt/core.h>

#include "tests/unit/store/register/three.h"

using namespace covey;
using namespace std::chrono_literals;

namespace {

constexpr size_t kRunRows = 8;
using Keys = std::vector<std::string>;

struct DeadRows : Three {
  DeadRows() { limit({.page_rows = 64, .run_rows = kRunRows}); }

  covey::Replica& replica(int name) { return node(name).now->service->replica(); }
  void limit(WalkLimits limits) {
    for (int name : {kA, kB, kC}) replica(name).limit_walks(limits);
  }
  void set(std::string name, Mutation mutation) {
    key.key = std::move(name);
    REQUIRE(loop.run(write(kA, std::move(mutation))));
  }
  // The keys d000, d001, ...; all replicas hear that they are committed.
  void bury(int count, const Mutation& how) {
    for (int i = 0; i < count; ++i) set(fmt::format("d{:03}", i), how);
    loop.run_for(1s);
  }
  void lose_writes_to(int name) {
    fate = [name](int, int to, bool reply, Verb verb) -> Delays {
      return !reply && to == name && verb == Verb::kAccept ? lost() : in_ms(1);
    };
  }
  Keys list(int name, bool with_hidden = false, std::string delimiter = {}) {
    RangeQuery query;
    query.delimiter = std::move(delimiter);
    query.table = key.table, query.limit = 10, query.with_hidden = with_hidden;
    Keys keys;
    while (true) {
      RangePage page = loop.run(node(name).now->service->range(query, loop.after(5s))).value();
      for (const RangeItem& item : page.items) keys.push_back(item.key);
      if (!page.truncated) return keys;
      query.begin = page.next;
    }
  }
  uint64_t rows_walked() {
    return replica(kA).rows_walked() + replica(kB).rows_walked() + replica(kC).rows_walked();
  }
  RangeRequest walk_of_all() const {
    RangeRequest request;
    request.key.table = key.table, request.limit = UINT64_MAX;
    return request;
  }
  Task<void> walk_into(RangeRequest request, std::optional<Reply>* out) {
    *out = co_await replica(kA).answer(request);
  }
};

}  // namespace

TEST_CASE("only the first listing reads the dead rows") {
  for (const Mutation& how : {NumberTable::remove(), NumberTable::hide()}) {
    DeadRows t;
    t.bury(320, how);
    t.set("z", NumberTable::put(1));
    EXPECT(t.list(t.kA) == Keys{"z"});
    EXPECT(t.rows_walked() == 2 * 321);
    EXPECT(t.list(t.kA) == Keys{"z"});
    EXPECT(t.rows_walked() == 2 * 321 + 2);
  }
}

TEST_CASE("a key that is written among remembered dead rows is listed") {
  for (const Mutation& how : {NumberTable::remove(), NumberTable::hide()}) {
    DeadRows t;
    t.bury(40, how);
    Keys live;
    // The first and the last row of a run, a row within one, and a new key between two rows.
    for (const char* name : {"d000", "d008", "d012", "d025x"}) {
      for (int at : {t.kA, t.kB, t.kC}) EXPECT(t.list(at) == live);
      t.set(name, NumberTable::put(1));
      live.push_back(name);
    }
    EXPECT(t.list(t.kA) == live);
  }
}

TEST_CASE_FIXTURE(DeadRows, "a write among tombstones leaves the other runs of use") {
  bury(320, NumberTable::remove());
  list(kA);
  set("d100", NumberTable::put(1));
  const uint64_t before = rows_walked();
  EXPECT(list(kA) == Keys{"d100"});
  EXPECT(rows_walked() - before <= 2 * kRunRows);
}

TEST_CASE_FIXTURE(DeadRows, "a listing with hidden rows does not jump over them") {
  bury(40, NumberTable::hide());
  EXPECT(list(kA).empty());
  EXPECT(list(kA, true).size() == 40);
}

TEST_CASE_FIXTURE(DeadRows, "a jump gives the digest of the rows, whatever comes before them") {
  bury(40, NumberTable::hide());
  RangeRequest every_row = walk_of_all();
  every_row.with_hidden = true;
  for (int value : {1, 2}) {
    const uint64_t digest = loop.run(replica(kA).answer(every_row)).digest;
    for (int walks = 0; walks < 2; ++walks)
      EXPECT(loop.run(replica(kA).answer(walk_of_all())).digest == digest);
    set("a", NumberTable::put(value));
  }
}

TEST_CASE_FIXTURE(DeadRows, "replicas that differ in one key read one key, not the hidden rows") {
  bury(40, NumberTable::hide());
  lose_writes_to(kC);
  set("z", NumberTable::put(1));
  std::map<int, int> reads;  // by node
  fate = [&reads](int, int to, bool reply, Verb verb) -> Delays {
    reads[to] += !reply && verb == Verb::kRead ? 1 : 0;
    return in_ms(1);
  };
  EXPECT(list(kC) == Keys{"z"});
  EXPECT(reads[kA] + reads[kB] <= 4);
  fate = nullptr;
}

TEST_CASE_FIXTURE(DeadRows, "a replica that missed a hidden row does not list the key") {
  set("d003", NumberTable::put(1));
  lose_writes_to(kC);
  bury(40, NumberTable::hide());
  for (int at : {kA, kB, kC, kC}) EXPECT(list(at).empty());
}

TEST_CASE_FIXTURE(DeadRows, "a walk that was cut among tombstones confirms nothing behind them") {
  lose_writes_to(kC);
  bury(100, NumberTable::remove());
  set("z", NumberTable::put(1));
  // C has no row at all, and the first page of the others has the digest of no rows.
  EXPECT(list(kC) == Keys{"z"});
}

TEST_CASE_FIXTURE(DeadRows, "a walk over dead rows lets other work run, and sees a new fence") {
  limit({.run_rows = kRunRows});
  bury(320, NumberTable::hide());
  Scope scope;
  std::optional<Reply> reply;
  scope.spawn(walk_into(walk_of_all(), &reply));
  size_t turns = 0;
  auto next_turn = [](SimLoop& on) -> Task<void> { co_await on.yield(); };
  for (; !reply; ++turns) loop.run(next_turn(loop));
  EXPECT(turns >= 320 / kRunRows - 1);
  EXPECT(said_yes(*reply));

  RangeRequest fenced = walk_of_all();
  fenced.fence.bucket.bytes.fill(1), fenced.fence.generation = 1;
  scope.spawn(walk_into(fenced, &reply));
  FenceRequest raise;
  raise.fence = {fenced.fence.bucket, 2};
  loop.run(replica(kA).answer(raise));
  loop.run(scope.join());
  EXPECT(is_stale(*reply));
}

TEST_CASE("remembered runs have a limit") {
  DeadRuns runs;
  for (int i = 0; i < 5000; ++i) {
    const std::string name = fmt::format("{:01000}", i);
    runs.remember({.first = name, .last = name + "x"});
    REQUIRE(runs.bytes() <= kDeadRunsBytesMax);
    REQUIRE(runs.from(name) != nullptr);
  }
}

TEST_CASE("a prefix is listed when its first key turns out to be deleted") {
  DeadRows rows;
  rows.set("p/1", NumberTable::put(1));
  rows.lose_writes_to(Three::kB);
  rows.set("p/1", NumberTable::remove());
  rows.lose_writes_to(Three::kC);
  rows.set("p/2", NumberTable::put(2));
  rows.dies(Three::kA);
  rows.fate = nullptr;
  EXPECT(rows.list(Three::kB, false, "/") == Keys{"p/"});
}
