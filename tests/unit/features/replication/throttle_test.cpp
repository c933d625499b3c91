// The bandwidth of a link, and how much of it is under way.
#include "features/replication/core/throttle.h"

#include "store/objects/bodies/manifest.h"
#include "tests/sim/sim_host.h"
#include "tests/unit/test.h"

using namespace covey;

namespace {

struct Throttled {
  SimLoop loop;
  SimRng seed{1};
  SimHost host{loop, seed, "node"};
  Throttle throttle{host.runtime()};
  uint64_t under_way = 0, most_under_way = 0, sent = 0, cancelled = 0;

  Task<void> send(size_t bytes) {
    auto turn = co_await throttle.turn(bytes);
    if (!turn) {
      ++cancelled;
      co_return;
    }
    most_under_way = std::max(most_under_way, under_way += bytes);
    auto body = throttle.paced(memory_body_reader(Blob::own(std::string(bytes, 'x'))));
    Result<Blob> piece = Blob();
    do {
      piece = co_await body->next();
      if (piece) sent += piece->size();
    } while (piece && !piece->empty());
    if (piece) (*turn)->done();
    if (!piece) ++cancelled;
    under_way -= bytes;
  }
};

}  // namespace

TEST_CASE_FIXTURE(Throttled, "many requests share the bandwidth, and few are under way") {
  throttle.set_rate(100'000);
  const TimePoint began = loop.now();
  Scope scope;
  for (int i = 0; i < 100; ++i) scope.spawn(send(100'000));
  loop.run_for(std::chrono::seconds(50));
  most_under_way = 0;
  loop.run(scope.join());
  EXPECT(sent == 10'000'000);
  EXPECT(std::abs(ms_of(loop.now() - began) - 100'000) < 1000);
  EXPECT(most_under_way <= 300'000);
}

TEST_CASE_FIXTURE(Throttled, "closing ends those that send and those that wait") {
  throttle.set_rate(1000);
  Scope scope;
  for (int i = 0; i < 5; ++i) scope.spawn(send(kMiB));
  loop.run_for(std::chrono::seconds(1));
  throttle.set_open(false);
  loop.run_for(std::chrono::milliseconds(10));
  EXPECT(cancelled == 5);
  loop.run(scope.join());
}
