// Blocks on their way to a node: fetched by it, or sent by others, and by one at a time.
#include "store/block/arrivals.h"

#include "tests/sim/sim_loop.h"
#include "tests/unit/store/block/block_node.h"

using namespace covey;
using std::chrono::seconds;

namespace {

struct ArrivalsTest {
  static NodeId node(uint8_t number) {
    NodeId id;
    id.bytes[0] = number;
    return id;
  }
  Task<void> fetch(bool& begun) {
    auto turn = co_await arrivals.take_turn(key, loop.after(seconds(60)));
    begun = turn.has_value();
    if (turn) co_await loop.sleep(seconds(1));
  }
  ~ArrivalsTest() { loop.run(scope.join()); }

  SimLoop loop;
  Arrivals arrivals{loop};
  const BlockKey key{3, block(1, 0)};
  Scope scope;
};

}  // namespace

TEST_CASE("arrivals: of the nodes that owe a block one sends it, and it is not fetched meanwhile") {
  ArrivalsTest t;
  EXPECT(t.arrivals.expect(t.key, t.node(1)));
  EXPECT(t.arrivals.expect(t.key, t.node(2)).is(ErrorCode::kConflict));
  EXPECT(t.arrivals.expect(t.key, t.node(1)));
  EXPECT(t.arrivals.expect({3, block(1, 1)}, t.node(2)));
  bool fetched = false;
  t.scope.spawn(t.fetch(fetched));
  t.loop.run_for(seconds(1));
  EXPECT_FALSE(fetched);
  {
    Arrivals::Storing storing(t.arrivals, t.key);
  }
  EXPECT(fetched);
  EXPECT(t.arrivals.expect(t.key, t.node(2)).is(ErrorCode::kConflict));
  t.loop.run_for(seconds(2));
  EXPECT(t.arrivals.expect(t.key, t.node(2)));
}

TEST_CASE("arrivals: who promised a block and does not send it is not waited for long") {
  ArrivalsTest t;
  EXPECT(t.arrivals.expect(t.key, t.node(1)));
  bool first = false, second = false;
  t.scope.spawn(t.fetch(first));
  t.scope.spawn(t.fetch(second));
  t.loop.run_for(kExpectedWithin + std::chrono::milliseconds(1));
  EXPECT(first);
  EXPECT_FALSE(second);
  t.loop.run_for(seconds(1));
  EXPECT(second);
}
