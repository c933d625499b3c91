// Rows that are written together (registers.h, "Companions"), message by message. Links of a chain
// stand for versions: none may be lost, doubled or come back.
#include <algorithm>

#include "base/core/seeded_bug.h"
#include "tests/unit/store/register/three.h"

using namespace covey;
using std::chrono::seconds;

namespace {

struct Chain : Three {
  Chain() { key = {ChainTable::kId, 0, "c"}; }

  Registers& at(int name) { return *node(name).now->service; }
  ChainLink put(int name, int value) {
    auto done = loop.run(write(name, ChainTable::put(value)));
    EXPECT(done.has_value());
    return done ? ChainLink::of(*done) : ChainLink{};
  }
  bool remove(int name, ChainLink link) {
    auto done = loop.run(write(name, ChainTable::remove(link)));
    EXPECT((done || done.is(ErrorCode::kNotFound)));
    return done.has_value();
  }
  // The values of the links, newest first.
  std::vector<int> list(int name) {
    auto links = loop.run(list_chain(at(name), key, loop.after(seconds(5))));
    EXPECT(links.has_value());
    std::vector<int> values;
    if (links)
      for (const ChainLink& link : *links) values.push_back(link.value);
    return values;
  }
  RegisterKey link_at(int order) {
    return {ChainTable::kLinks, 0, ChainTable::link_key("c", order)};
  }
  // Starts a write through `name` whose Accepts reach only `where`; its outcome is not awaited.
  void begin_write(int name, Mutation mutation, std::vector<int> where) {
    fate = [name, where](int from, int to, bool reply, Verb verb) -> Delays {
      const bool there = std::find(where.begin(), where.end(), to) != where.end();
      if (from == name && !reply && verb == Verb::kAccept && !there) return lost();
      return in_ms(1);
    };
    scope.spawn(write_into(name, std::move(mutation), &left));
    loop.run_for(milliseconds(50));
  }
  ~Chain() { loop.run(scope.join()); }

  std::optional<Result<std::string>> left;
  Scope scope;
};

using Values = std::vector<int>;

// A reader relays a new head that one replica has, and that replica is lost.
Values relayed_then_lost() {
  Chain c;
  c.put(Chain::kA, 1);
  c.begin_write(Chain::kA, ChainTable::put(2), {});
  c.fate = [](int from, int to, bool reply, Verb verb) -> Delays {
    if (from == Chain::kA && !reply && verb == Verb::kAccept) return lost();
    if (from == Chain::kC && to == Chain::kB && verb == Verb::kRead) return lost();
    return in_ms(1);
  };
  auto seen = c.loop.run(c.at(Chain::kC).read(c.key, false, Fence{}, c.loop.after(seconds(3))));
  REQUIRE(seen.has_value());
  EXPECT(ChainLink::of(seen->row.value_or("0:0")).value == 2);
  c.fate = nullptr;
  c.dies(Chain::kA);
  return c.list(Chain::kB);
}

// The removal of link 1 reached B only. A takes over; it hears of the newest link from C, and of
// what stands behind it from B.
struct HalfRemoved : Chain {
  HalfRemoved() : one(put(kB, 1)), two(put(kB, 2)) {
    holds(kB);
    loop.run_for(milliseconds(100));
    begin_write(kB, ChainTable::remove(one), {});
    fate = [](int from, int to, bool reply, Verb verb) -> Delays {
      if (from == kB && !reply) return lost();
      if (reply || from != kA) return in_ms(1);
      if (to == kB && verb == Verb::kLearn) return lost();
      if (to == kC && verb == Verb::kLearnRows) return lost();
      return in_ms(1);
    };
  }
  void lose_b() {
    node(kB).crash();
    fate = nullptr;
  }
  const ChainLink one, two;
};

Values removed_again() {
  HalfRemoved c;
  (void)c.remove(Chain::kA, c.one);
  c.lose_b();
  return c.list(Chain::kA);
}

}  // namespace

TEST_CASE("a new row moves the old one aside, a removal brings it back") {
  Chain c;
  const ChainLink one = c.put(Chain::kA, 1), two = c.put(Chain::kB, 2), three = c.put(Chain::kC, 3);
  EXPECT(c.list(Chain::kB) == Values{3, 2, 1});
  EXPECT(c.remove(Chain::kA, two));
  EXPECT_FALSE(c.remove(Chain::kA, two));
  EXPECT(c.list(Chain::kB) == Values{3, 1});
  EXPECT(c.remove(Chain::kA, three));
  EXPECT(c.list(Chain::kC) == Values{1});
  EXPECT(c.remove(Chain::kA, one));
  EXPECT(c.list(Chain::kC) == Values{});
  c.put(Chain::kB, 4);
  c.put(Chain::kB, 5);
  EXPECT(c.list(Chain::kC) == Values{5, 4});
}

TEST_CASE("what is told to be committed is every row of the write") {
  Chain c;
  c.put(Chain::kA, 1);
  c.put(Chain::kA, 2);
  c.loop.run_for(seconds(1));
  for (int name : {Chain::kA, Chain::kB, Chain::kC}) {
    EXPECT(c.at(name).local(c.key)->committed);
    EXPECT(c.at(name).local(c.link_at(1))->row.has_value());
    EXPECT(c.at(name).local(c.link_at(1))->committed);
  }
}

TEST_CASE("a link that was removed after a put which one replica missed does not come back") {
  Chain c;
  const ChainLink one = c.put(Chain::kA, 1);
  c.loop.run_for(milliseconds(100));
  auto without = [](int missing) {
    return [missing](int, int to, bool reply, Verb verb) -> Delays {
      if (verb == Verb::kCommitted) return lost();
      if (!reply && verb == Verb::kAccept && to == missing) return lost();
      return in_ms(1);
    };
  };
  c.fate = without(Chain::kC);
  c.put(Chain::kA, 2);
  c.fate = without(Chain::kB);
  EXPECT(c.remove(Chain::kA, one));
  c.fate = nullptr;
  c.dies(Chain::kA);
  EXPECT(c.list(Chain::kB) == Values{2});
  c.put(Chain::kB, 3);
  EXPECT(c.list(Chain::kC) == Values{3, 2});
}

TEST_CASE("a newest link brought back on one replica does not hide what became of it elsewhere") {
  Chain c;
  const ChainLink one = c.put(Chain::kA, 1), two = c.put(Chain::kA, 2);
  c.loop.run_for(milliseconds(100));
  c.begin_write(Chain::kA, ChainTable::remove(two), {});  // A: 1 is the newest
  c.node(Chain::kA).crash();
  c.fate = nullptr;
  EXPECT(c.remove(Chain::kB, one));
  c.loop.run(c.node(Chain::kA).start());
  c.node(Chain::kC).crash();
  EXPECT(c.list(Chain::kB) == Values{2});
}

TEST_CASE("a link that moved aside for one that never came is settled with its head") {
  Chain c;
  c.put(Chain::kA, 1);
  c.loop.run_for(milliseconds(100));
  c.begin_write(Chain::kA, ChainTable::put(2), {});
  c.node(Chain::kA).crash();
  c.fate = nullptr;
  c.put(Chain::kB, 3);
  c.loop.run(c.node(Chain::kA).start());
  for (int name : {Chain::kA, Chain::kB}) {
    Status settled = c.loop.run(
        c.node(name).now->service->settle_key(c.link_at(1), Rank{}, c.loop.after(seconds(5))));
    EXPECT(settled.has_value());
  }
  c.node(Chain::kC).crash();
  EXPECT(c.list(Chain::kA) == Values{3, 1});
}

TEST_CASE("settling a row that nobody has does not undo a write that brings it") {
  Chain c;
  c.put(Chain::kA, 1);
  auto* service = c.node(Chain::kA).now->service.get();
  std::optional<Result<std::string>> put;
  Scope scope;
  scope.spawn(c.write_into(Chain::kA, ChainTable::put(2), &put));
  const Rank above{Ballot{1, 1, 0, 0}, 1};
  EXPECT(c.loop.run(service->settle_key(c.link_at(1), above, c.loop.after(seconds(5)))));
  c.loop.run(scope.join());
  EXPECT(put->has_value());
  EXPECT(c.list(Chain::kB) == Values{2, 1});
}

TEST_CASE("a reader's relay carries what moved aside") {
  EXPECT(relayed_then_lost() == Values{2, 1});
}

TEST_CASE("'not there' rests on a removal that is chosen") { EXPECT(removed_again() == Values{2}); }

TEST_CASE("a link that was half removed does not come back when its chain grows again") {
  HalfRemoved c;
  EXPECT(c.remove(Chain::kA, c.two));
  c.lose_b();
  (void)c.remove(Chain::kA, c.one);
  for (int value : {3, 4, 5}) c.put(Chain::kA, value);
  EXPECT(c.list(Chain::kA) == Values{5, 4, 3});
}

#ifdef COVEY_SEEDED_BUGS
TEST_CASE("these scenarios show the bugs of companions") {
  covey::seeded_bug = "register-relay-of-head";
  EXPECT(relayed_then_lost() == Values{2});  // 1 is lost
  covey::seeded_bug = "register-companion-in-doubt";
  EXPECT(removed_again() == Values{2, 1});  // 1 was said to be gone
  covey::seeded_bug = "";
}
#endif

TEST_CASE("a removal that is reported as not done has no effect") {
  Chain c;
  const ChainLink one = c.put(Chain::kA, 1);
  c.put(Chain::kA, 2);
  // B takes over, unnoticed by A, while A's Accepts are in flight.
  c.fate = [](int from, int to, bool reply, Verb verb) -> Delays {
    if (!reply && to == Chain::kA) return lost();
    return in_ms(!reply && from == Chain::kA && verb == Verb::kAccept ? 900 : 1);
  };
  c.scope.spawn(c.write_into(Chain::kA, ChainTable::remove(one), &c.left));
  c.loop.run_for(milliseconds(50));
  c.node(Chain::kB).topology.dead = {c.node(Chain::kA).id()};
  c.put(Chain::kB, 3);
  c.fate = nullptr;
  c.loop.run(c.scope.join());
  REQUIRE(c.left);
  const bool may_be_done = c.left->has_value() || c.left->is(ErrorCode::kUnknownOutcome);
  EXPECT((may_be_done || c.list(Chain::kA) == Values{3, 2, 1}));
}
