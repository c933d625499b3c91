// The rows of the event stream, its targets, and the position of a watcher.
#include "features/events/core/tables.h"

#include <sodium.h>

#include "features/events/core/events.h"
#include "store/objects/tables/change_rows.h"
#include "store/objects/tables/keys.h"
#include "store/register/entry.h"
#include "store/register/event_stream_rows.h"
#include "tests/fake/memory_tables.h"
#include "tests/sim/sim_loop.h"
#include "tests/sim/sim_rng.h"
#include "tests/unit/test.h"

using namespace covey;

namespace {

struct StreamRowFixture {
  Status write(rows::StreamMutation::Kind kind, rows::EventStreamRow named) {
    TRY(RegisterTable::Write done,
        table.apply(stored, stream_mutation(rng, kind, std::move(named))));
    begin_cursors(done.row, rank(++seq));
    stored = std::move(done.row);
    return {};
  }
  Status follow(uint64_t generation, std::vector<std::string> names) {
    rows::EventStreamRow wanted;
    wanted.set_generation(generation);
    for (const std::string& name : names) wanted.add_subscribers()->set_name(name);
    return write(rows::StreamMutation::FOLLOW, wanted);
  }
  void advance(const std::string& name, uint64_t to) {
    rows::EventStreamRow named;
    rows::Subscriber& one = *named.add_subscribers();
    one.set_name(name), one.set_cursor(sortable(rank(to)));
    REQUIRE(write(rows::StreamMutation::ADVANCE, named));
  }
  static Rank rank(uint64_t seq) { return {{1, 2, 3, 4}, seq}; }
  uint64_t floor() const { return stream_facts(*stored).floor.seq; }

  SimRng rng{1};
  EventStreamTable table;
  std::optional<std::string> stored;
  uint64_t seq = 10;
};

}  // namespace

TEST_CASE_FIXTURE(StreamRowFixture, "the floor is the lowest cursor, and never falls") {
  REQUIRE(follow(2, {"a"}));
  EXPECT(floor() == 11);
  REQUIRE(follow(3, {"a", "b"}));
  EXPECT(floor() == 11);
  seq = 20;
  advance("a", 15);
  EXPECT(floor() == 12);
  advance("b", 18);
  advance("a", 13);
  EXPECT(floor() == 15);
  REQUIRE(follow(4, {}));
  EXPECT(floor() == seq);
  EXPECT_FALSE(stream_facts(*stored).subscribed);
}

TEST_CASE_FIXTURE(StreamRowFixture, "settings that come late do not replace later ones") {
  REQUIRE(follow(3, {"a"}));
  EXPECT(follow(2, {}).is(ErrorCode::kPreconditionFailed));
}

TEST_CASE("an answer to an old event leaves a later one of its thing waiting") {
  auto mutation = [](uint64_t seq, bool remove) {
    rows::WaitingMutation want;
    want.mutable_row()->mutable_event()->mutable_change()->set_sequencer(sortable({{}, seq}));
    want.set_remove(remove);
    Mutation made;
    made.body = encode_mutation(kConditional, want);
    return made;
  };
  const WaitingTable table;
  const std::string row = table.apply(std::nullopt, mutation(300, false)).value().row;
  EXPECT(table.apply(row, mutation(255, true)).is(ErrorCode::kPreconditionFailed));
  EXPECT(table.apply(row, mutation(255, false)).is(ErrorCode::kPreconditionFailed));
  EXPECT(table.apply(row, mutation(300, true)).value().tombstone);
}

TEST_CASE("the keys of the longest object key fit, whatever its bytes") {
  const Thing thing{std::string(kShardPrefixBytes + kObjectKeyBytesMax, '\0'), 7, {}, Aspect::kAcl};
  const std::string key = change_key(thing);
  EXPECT(thing_of(key)->head == thing.head);
  EXPECT(thing_of(key)->aspect == Aspect::kAcl);
  const std::string name(kTargetNameBytesMax, 'n'), waiting = waiting_key(name, key);
  EXPECT(kStorePrefixBytes + waiting.size() <= kKvKeyBytesMax);
  EXPECT(waiting_name(waiting).subscriber == name);
  EXPECT(waiting_name(waiting).change_key == key);
}

TEST_CASE("a watcher's position comes back from its text, and nothing else does") {
  WatchPosition position;
  position.bucket.bytes.fill(7);
  position.ranks = {{3, sortable({{1, 2, UINT64_MAX, 4}, 5})}, {200, sortable({})}};
  const std::string text = position.text();
  EXPECT(WatchPosition::parse(text)->ranks == position.ranks);
  EXPECT(WatchPosition::parse(text)->bucket == position.bucket);
  for (const std::string& wrong :
       {std::string(), text.substr(0, 36), text + "!", std::string(9000, 'A')})
    EXPECT_FALSE(WatchPosition::parse(wrong));
}

TEST_CASE("a target is stored sealed, and follows the cluster's secret") {
  REQUIRE(sodium_init() >= 0);
  SimLoop loop;
  MemoryTables tables;
  const std::string old_secret(32, 'o'), new_secret(32, 'n');
  EventTargets targets(tables, {old_secret});
  rows::TargetRow target;
  target.set_name("kitchen"), target.set_password("hunter2"), target.set_address("https://hook");
  REQUIRE(loop.run(targets.put(target, {})));
  const std::string stored = tables.list("event-targets").at(0).second;
  EXPECT(stored.find("hunter2") == std::string::npos);
  EXPECT(stored.find("hook") == std::string::npos);
  targets.use_secrets({new_secret, old_secret});
  EXPECT(targets.to_reseal() == 1);
  REQUIRE(loop.run(targets.reseal({})));
  targets.use_secrets({new_secret});
  EXPECT(targets.find("kitchen")->password() == "hunter2");
  target.set_name("a b");
  EXPECT(loop.run(targets.put(target, {})).is(ErrorCode::kInvalid));
}

TEST_CASE("without a majority the error speaks of targets") {
  struct CutOff : MemoryTables {
    Task<Status> confirm(TimePoint) override {
      co_return fail(ErrorCode::kUnavailable, "users and keys");
    }
  } tables;
  SimLoop loop;
  EventTargets targets(tables, {"secret"});
  const Status sure = loop.run(targets.confirm({}));
  REQUIRE(sure.is(ErrorCode::kUnavailable));
  EXPECT(sure.error().message.find("event targets") != std::string::npos);
}
