#include "gossip/ring/bucket_copies.h"

#include "tests/unit/test.h"

#include "gossip/ring/topology.h"
#include "proto/protocol.h"

using namespace covey;

namespace {

constexpr PartitionId kBuckets = 0;
constexpr uint32_t kPartitions = 64;

NodeId numbered(int n) {
  NodeId id;
  id.bytes[0] = static_cast<uint8_t>(n);
  return id;
}

// Node 1 in the zone that the first letter names, and so on.
std::vector<Member> in_zones(const std::string& zones) {
  std::vector<Member> members;
  for (size_t i = 0; i < zones.size(); ++i)
    members.push_back({numbered(static_cast<int>(i) + 1), "n" + std::to_string(i + 1),
                       std::string(1, zones[i]), kGiB});
  return members;
}

Layout next_layout(const Layout* previous, std::vector<Member> members, uint32_t epoch = 0) {
  Layout layout = *assign_layout(previous, std::move(members), kPartitions, epoch);
  add_bucket_copies(previous ? *previous : Layout(), epoch, layout);
  return layout;
}

// Each pair of members in turn is dead.
bool any_two_may_die(const Layout& layout) {
  const std::vector<NodeId> replicas = layout.replicas(kBuckets);
  for (const Member& one : layout.members)
    for (const Member& other : layout.members) {
      std::vector<NodeId> left;
      for (const NodeId& id : replicas)
        if (id != one.id && id != other.id) left.push_back(id);
      if (!is_majority(replicas, left)) return false;
    }
  return true;
}

bool any_zone_may_die(const Layout& layout) {
  const std::vector<NodeId> replicas = layout.replicas(kBuckets);
  for (const Member& one : layout.members) {
    std::vector<NodeId> left;
    for (const NodeId& id : replicas)
      if (layout.find(id)->zone != one.zone) left.push_back(id);
    if (!is_majority(replicas, left)) return false;
  }
  return true;
}

}  // namespace

TEST_CASE("with five nodes or more any two may die, and the buckets are still known") {
  for (const char* zones :
       {"aaaaa", "abcde", "aabbc", "aaabb", "aaaab", "aaaaaaaaa", "aaabbbccc"}) {
    CAPTURE(zones);
    Layout layout = next_layout(nullptr, in_zones(zones));
    EXPECT(layout.replicas(kBuckets).size() == kBucketCopies);
    EXPECT(any_two_may_die(layout));
    for (PartitionId p = 1; p < kPartitions; ++p)
      EXPECT(layout.replicas(p).size() == kCopiesDefault);
  }
}

TEST_CASE("a zone of three or more may die as before") {
  for (const char* zones :
       {"abcde", "aabbc", "aaabbbccc", "aaaabbc", "aaabc", "aaaaaabc", "abcd"}) {
    CAPTURE(zones);
    EXPECT(any_zone_may_die(next_layout(nullptr, in_zones(zones))));
  }
  // Of these five three would have to be in one zone.
  EXPECT(bucket_copies(in_zones("aaabc")) == kCopiesDefault);
}

TEST_CASE("fewer than five nodes keep buckets as everything else") {
  EXPECT(bucket_copies(in_zones("a")) == 1);
  EXPECT(bucket_copies(in_zones("ab")) == 2);
  EXPECT(bucket_copies(in_zones("abc")) == 3);
  EXPECT(bucket_copies(in_zones("abcd")) == 3);
  Layout four = *assign_layout(nullptr, in_zones("abcd"), kPartitions);
  EXPECT(next_layout(nullptr, in_zones("abcd")).assignment == four.assignment);
}

TEST_CASE("replicas of the buckets stay where they are while others come and go") {
  const Layout five = next_layout(nullptr, in_zones("aaaaa"));
  Layout same = next_layout(&five, in_zones("aaaaa"), 4);
  EXPECT(same.assignment == five.assignment);
  EXPECT(same.since == five.since);
  // Balance may move the first three, as in any partition. Nobody new is added to them while one
  // who was there before is left out.
  const Layout nine = next_layout(&five, in_zones("aaaaaaaaa"), 6);
  std::vector<Member> fewer = in_zones("aaaaaaaaa");
  fewer.erase(fewer.begin() + 1);
  const Layout eight = next_layout(&nine, fewer, 8);
  for (const auto& [before, after] : {std::pair(&five, &nine), std::pair(&nine, &eight)}) {
    const std::vector<NodeId> old = before->replicas(kBuckets), now = after->replicas(kBuckets);
    REQUIRE(now.size() == kBucketCopies);
    const bool fresh = !has_node(old, now[3]) || !has_node(old, now[4]);
    for (const NodeId& id : old) EXPECT((!fresh || !after->find(id) || has_node(now, id)));
    for (const NodeId& id : now) {
      const bool stayed = has_node(old, id);
      EXPECT((after->tenure(kBuckets, id) == before->tenure(kBuckets, id)) == stayed);
    }
  }
}

TEST_CASE("a cluster of before gets them when it has come to the level for it") {
  LayoutState state;
  state.epoch = 3;
  state.current = *assign_layout(nullptr, in_zones("abcde"), kPartitions);
  state.level = kBucketCopiesLevel - 1;
  EXPECT_FALSE(lacks_bucket_copies(state));
  state.level = kBucketCopiesLevel;
  EXPECT(lacks_bucket_copies(state));
  state.next = next_layout(&state.current, in_zones("abcde"), 4);
  auto back = decode_layout_state(encode_layout_state(state));
  REQUIRE(back);
  EXPECT(*back == state);
  state.current = *state.next;
  state.next.reset();
  EXPECT_FALSE(lacks_bucket_copies(state));
}

TEST_CASE("releases that know three replicas at most can read what a cluster without more stores") {
  LayoutState state;
  state.epoch = 3;
  state.current = *assign_layout(nullptr, in_zones("abcde"), kPartitions);
  EXPECT(encode_layout_state(state)[0] == 4);
  add_bucket_copies(Layout(), 0, state.current);
  EXPECT(encode_layout_state(state)[0] == 5);  // they say which release they need
}
