#include "admin/zones.h"

#include "gossip/ring/bucket_copies.h"
#include "tests/unit/test.h"

using namespace covey;

namespace {

// One letter for each node's zone. A capital is an arbiter.
struct ZonedCluster {
  explicit ZonedCluster(std::string_view zones) {
    std::vector<Member> members;
    for (const char zone : zones) {
      NodeView& node = nodes.emplace_back();
      node.id.bytes[0] = static_cast<uint8_t>(nodes.size());
      node.name = std::to_string(nodes.size()), node.zone = zone;
      node.state = "alive", node.member = true;
      members.push_back({node.id, node.name, node.zone, kGiB, zone < 'a'});
    }
    layout.current = assign_layout(nullptr, members, 256).value();
    add_bucket_copies(Layout(), 1, layout.current);
  }
  std::string may_fail() const {
    std::string names;
    for (const api::ZoneVerdict& zone : judge_zones(layout, nodes, nullptr))
      if (zone.may_fail) names += zone.name;
    return names;
  }
  Problem problem() const { return zone_problem(layout).value_or(Problem()); }

  LayoutState layout;
  std::vector<NodeView> nodes;
};

}  // namespace

TEST_CASE("two equal zones need each other, which is a warning") {
  const ZonedCluster cluster("aabb");
  EXPECT(cluster.may_fail().empty());
  EXPECT(cluster.problem().severity == Severity::kWarning);
  EXPECT(cluster.problem().what ==
         "losing zone a or zone b would leave the other nodes without a quorum");
}

TEST_CASE("of two zones, the one with a single node may fail") {
  const ZonedCluster cluster("aab");
  EXPECT(cluster.may_fail() == "b");
  EXPECT(cluster.problem().severity == Severity::kNote);
}

TEST_CASE("with the suggested arbiter any zone may fail") {
  for (const std::string zones : {"aab", "aabb", "aaab", "aaabb", "aaabbb"}) {
    CAPTURE(zones);
    EXPECT(ZonedCluster(zones).problem().next.at(0).find("--arbiter") != std::string::npos);
    const ZonedCluster with_arbiter(zones + "C");
    EXPECT(with_arbiter.may_fail() == "Cab");
    EXPECT(with_arbiter.problem().kind.empty());
  }
}

TEST_CASE("no other zone may fail while a node is down") {
  ZonedCluster cluster("aabbc");
  EXPECT(cluster.may_fail() == "abc");
  cluster.nodes[0].state = "dead";
  EXPECT(cluster.may_fail() == "a");
}

TEST_CASE("a single zone gets no verdict") {
  const ZonedCluster cluster("aaa");
  EXPECT(judge_zones(cluster.layout, cluster.nodes, nullptr).empty());
  EXPECT(cluster.problem().kind.empty());
}
