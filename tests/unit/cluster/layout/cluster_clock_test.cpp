#include "cluster/layout/cluster_clock.h"

#include "tests/sim/sim_loop.h"
#include "tests/unit/test.h"

using namespace covey;

namespace {

// One of three members. The true year is 2030.
struct MemberClock {
  explicit MemberClock(int year) { set(year); }
  void set(int year) { loop.jump_wall(std::chrono::years(year - std::exchange(own_year, year))); }
  // Returns the year by which the node then answers.
  int hears(const std::vector<int>& years) {
    std::vector<ClockSample> others;
    for (const int year : years) others.emplace_back().ahead = std::chrono::years(year - own_year);
    clock.compare(others, 3);
    const std::chrono::milliseconds now(clock.wall_now().ms);
    return 1970 + static_cast<int>(std::chrono::round<std::chrono::years>(now).count());
  }
  bool is_blamed() const { return clock.state().behind != Duration::zero(); }

  SimLoop loop;
  int own_year = 2026;
  ClusterClock clock{loop};
};

}  // namespace

TEST_CASE("two impossible clocks do not outvote a possible one") {
  for (const int year : {1970, 2023, 2106}) {
    MemberClock right(2030), wrong(year);
    EXPECT((right.hears({year, year}) == 2030 && !right.is_blamed()));
    EXPECT((wrong.hears({year, 2030}) == 2030 && wrong.is_blamed()));
  }
}

TEST_CASE("an impossible clock follows the only other member that answers") {
  MemberClock right(2030), wrong(1970);
  EXPECT((right.hears({1970}) == 2030 && right.clock.state().apart.empty()));
  EXPECT(wrong.hears({2030}) == 2030);
  EXPECT((wrong.hears({1970}) == 2030 && !wrong.clock.state().unset));
}

TEST_CASE("a possible clock yields only to a majority") {
  MemberClock node(2030);
  EXPECT(node.hears({2040}) == 2030);
  EXPECT(node.hears({2040, 1970}) == 2030);
  EXPECT(node.hears({2040, 2040}) == 2040);
}

TEST_CASE("the time is unset until one clock is possible, and survives a jump of all clocks") {
  MemberClock node(1970);
  EXPECT((node.hears({1970, 1970}) == 1970 && node.clock.state().unset));
  node.set(2030);
  EXPECT((node.hears({1970, 1970}) == 2030 && !node.clock.state().unset));
  node.set(1970);
  EXPECT((node.hears({1970, 1970}) == 2030 && node.is_blamed()));
}
