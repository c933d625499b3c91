#include "cluster/layout/announcement.h"

#include "tests/unit/test.h"

namespace covey {
namespace {

struct OneOtherMember final : Membership {
  Gossip::Members members() const override {
    return std::make_shared<const std::vector<MemberView>>(1, other);
  }
  void update_meta(MemberMeta meta) override { free_gib = meta.free_bytes / kGiB; }
  MemberView other;
  uint64_t free_gib = 0;
};

TEST_CASE("across sites, free space is announced seldom, unless it changes by a fifth") {
  OneOtherMember gossip;
  Announcement own({}, gossip);
  auto announced = [&](int minute, uint64_t free_gib) {
    own.set_space(TimePoint() + std::chrono::minutes(minute), 100 * kGiB, free_gib * kGiB);
    return gossip.free_gib;
  };
  EXPECT(announced(0, 80) == 80);
  EXPECT(announced(1, 78) == 78);
  gossip.other.distant = true;
  EXPECT(announced(2, 70) == 78);
  EXPECT(announced(16, 70) == 70);
  EXPECT(announced(17, 55) == 55);
}

}  // namespace
}  // namespace covey
