#include "cluster/members/traffic.h"

#include "tests/unit/test.h"

using namespace covey;

namespace {

constexpr WallTime kNewYearsEve{1'798'761'599'000}, kNewYear{1'798'761'600'000};

struct OneLine {
  Traffic traffic;
  MemberView member{.id = NodeId{{7}}};
  const Address port{"192.0.2.1", 3902};
  void count(WallTime now, const std::vector<TcpCounters>& connections) {
    traffic.count(now, connections, {{port, member.id}}, {member});
  }
  uint64_t bytes() const { return traffic.month_bytes(member.id); }
};

}  // namespace

TEST_CASE("traffic counts each byte of a node's connections once, and no others") {
  OneLine line;
  line.count(kNewYearsEve, {{1, line.port, 100}, {2, {"192.0.2.1", 443}, 5000}});
  line.member.datagram_bytes = 7;
  line.count(kNewYearsEve, {{1, line.port, 150}, {3, line.port, 20}});
  line.count(kNewYearsEve, {{3, line.port, 20}});
  EXPECT(line.bytes() == 177);
  EXPECT(!line.traffic.loss(line.member.id));
  line.count(kNewYearsEve, {{3, line.port, 20, 1000, 20}});
  EXPECT(line.traffic.loss(line.member.id) == 0.02);
}

TEST_CASE("traffic outlasts a start with a wrong clock, and begins anew each month") {
  OneLine before, after;
  before.count(kNewYearsEve, {{1, before.port, 100}});
  after.traffic.decode(before.traffic.encode());
  after.count(WallTime{0}, {{1, after.port, 5}});
  EXPECT(after.bytes() == 105);
  EXPECT(Traffic::month_text(after.traffic.month()) == "2026-12");
  after.count(kNewYear, {{1, after.port, 8}});
  EXPECT(after.bytes() == 3);
  EXPECT(Traffic::month_text(after.traffic.month()) == "2027-01");
}

TEST_CASE("traffic is saved hourly beside other writes or when it is heavy, and never while idle") {
  TimePoint now;
  TrafficSaves saves(now);
  uint64_t sequence = 7, bytes = 0;
  auto saves_in_day = [&](uint64_t batches_each_minute, uint64_t bytes_each_minute) {
    int saved = 0;
    for (int minute = 0; minute < 24 * 60; ++minute) {
      now = now + std::chrono::minutes(1);
      sequence += batches_each_minute, bytes += bytes_each_minute;
      if (saves.is_due(now, sequence, bytes)) ++saved, ++sequence;
    }
    return saved;
  };
  EXPECT(saves_in_day(1, 0) == 24);
  EXPECT(saves_in_day(0, 100 * kKiB) == 0);
  EXPECT(saves_in_day(0, 100 * kMiB) == 24);
}
