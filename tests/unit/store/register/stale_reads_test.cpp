// A read that allows a stale result returns one only while no quorum is reachable.
#include "tests/unit/store/register/three.h"

namespace covey {

TEST_CASE("a read is stale after a lost connection, but not after a write that timed out") {
  Three t;
  const auto is_read_stale = [&t] {
    RegisterService& service = *t.node(Three::kC).now->service;
    const TimePoint deadline = t.loop.after(milliseconds(5000));
    return t.loop.run(service.read_as(ReadMode::kStale, t.key, false, {}, deadline)).value().stale;
  };
  EXPECT(t.loop.run(t.write(Three::kC, NumberTable::put(1))));
  t.dies(Three::kB);
  t.fate = [](int, int, bool reply, Verb verb) {
    return !reply && verb == Verb::kPropose ? Delays(lost()) : Delays();
  };
  EXPECT(!t.loop.run(t.write(Three::kC, NumberTable::put(2))));
  EXPECT(!is_read_stale());

  t.fate = [](int, int, bool, Verb) { return Delays(lost()); };
  EXPECT(is_read_stale());
  t.begin();
  EXPECT(is_read_stale());
  EXPECT(t.at_ms() < 100);  // only the first read waits

  t.fate = nullptr;
  t.loop.run_for(milliseconds(2000));
  EXPECT(!is_read_stale());
}

}  // namespace covey
