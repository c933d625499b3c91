#include "doctor/bottlenecks.h"

#include "tests/unit/test.h"

namespace covey {
namespace {

// Ten seconds in which two boxes with four processors do next to nothing.
struct TwoLoadedBoxes {
  TwoLoadedBoxes() {
    for (const char* name : {"a", "b"}) {
      api::BoxLoad box{.node = name, .uptime_s = 100, .processors = 4, .cpu_s = 1};
      box.disk_busy_s["/dev/sda1"] = 50, box.interface_busy_s["eth0"] = 50;
      box.cipher = "aes-256-gcm", box.encrypts = true, box.cipher_bytes_per_second = 30'000'000;
      before.boxes.nodes.push_back(box);
      box.uptime_s += 10, box.cpu_s += 1, box.box_ticks = 4000, box.box_busy_ticks = 100;
      after.boxes.nodes.push_back(box);
    }
    before.network.pairs = {{.a = {.node = "a"}, .b = {.node = "b"}, .round_trip_us = 300}};
    before.members = {"a", "b"};
    after.network = before.network;
  }
  api::BoxLoad& box(size_t i) { return after.boxes.nodes[i]; }
  std::string limits() const {
    std::string all;
    for (const api::BenchUse& use : bottlenecks("a", result, before, after))
      if (use.is_limit) all += use.part + " of " + use.node + ": " + use.what + ". ";
    return all;
  }

  api::BenchResult result{.object_bytes = 1'000'000, .requests = 10, .median_ms = 70};
  LoadSample before, after;
};

TEST_CASE("nothing is called a limit on boxes that are idle") {
  const TwoLoadedBoxes t;
  EXPECT(t.limits() == "");
  EXPECT(bottlenecks("a", t.result, t.before, t.after).size() == 4);
}

TEST_CASE("a busy disk or interface is a limit, the busier one first") {
  TwoLoadedBoxes t;
  t.box(1).disk_busy_s["/dev/sda1"] += 8;
  t.box(0).interface_busy_s["eth0"] += 9.5;
  EXPECT(t.limits() ==
         "network of a: eth0 was busy 95% of the time. "
         "disk of b: /dev/sda1 was busy 80% of the time. ");
}

TEST_CASE("one full thread is a limit beside idle processors") {
  TwoLoadedBoxes t;
  t.box(0).cpu_s += 9, t.box(0).main_thread_cpu_s = 9;
  EXPECT(t.limits() == "processor of a: the main thread was busy 90% of the time. ");
}

TEST_CASE("the cipher is a limit only where the processors are busy") {
  TwoLoadedBoxes t;
  t.result.requests = 300;
  t.after.network.pairs[0].month_bytes = 300'000'000;
  t.box(0).cpu_s = 1 + 20;
  EXPECT(t.limits() == "");
  t.box(0).cpu_s = 1 + 40;
  EXPECT(t.limits() ==
         "processor of a: the node used 100% of the CPU capacity; overall, the CPUs were busy 100"
         "% of the time. cipher of a: aes-256-gcm ran at 28.6 MiB/s and used about 50% of the "
         "CPU time. ");
  t.before.network.pairs[0].b.way = "unknown";  // its traffic of the month was not told then
  EXPECT(t.limits().find("cipher") == std::string::npos);
}

TEST_CASE("a round trip is a limit, unless requests are faster or far slower") {
  TwoLoadedBoxes t;
  t.before.network.pairs[0].round_trip_us = 63'000;
  EXPECT(t.limits() ==
         "network of a: a round trip to a quorum takes 63.0 ms, which is 90% of the request "
         "latency. ");
  for (const char* gateway : {"g1", "g2"})
    t.before.network.pairs.push_back(
        {.a = {.node = gateway}, .b = {.node = "a"}, .round_trip_us = 100});
  EXPECT(t.limits().starts_with("network of a: a round trip to a quorum takes 63.0 ms"));
  for (const double median_ms : {2, 900}) {
    t.result.median_ms = median_ms;
    EXPECT(t.limits() == "");
  }
}

TEST_CASE("a slow line is no limit where the processors are busy") {
  TwoLoadedBoxes t;
  t.box(0).slow_line_nodes = "b", t.box(0).slow_line_busy_s = 10;
  EXPECT(t.limits().starts_with("network of a: the link to b ran at"));
  t.box(0).box_busy_ticks = 4000;
  EXPECT(t.limits() ==
         "processor of a: the node used 2% of the CPU capacity; overall, the CPUs were busy 100% "
         "of the time. ");
}

TEST_CASE("the counters of a node that has started again are left out") {
  TwoLoadedBoxes t;
  t.box(1).uptime_s = 3, t.box(1).disk_busy_s["/dev/sda1"] = 0;
  EXPECT(t.limits() == "");
}

}  // namespace
}  // namespace covey
