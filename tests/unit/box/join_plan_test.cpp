#include "box/join_plan.h"

#include "tests/unit/test.h"

using namespace covey;

namespace {
const ClusterId kHere{{1}}, kThere{{2}};
Box box_in(const ClusterId& cluster, std::vector<std::string> others = {},
           std::vector<std::string> buckets = {}) {
  Box box;
  box.node.bytes[0] = 9;
  box.cluster = cluster, box.others = std::move(others), box.buckets = std::move(buckets);
  return box;
}
}  // namespace

TEST_CASE("a box may join where nothing is lost") {
  EXPECT(*way_to_join(Box(), kThere) == JoinWay::kFresh);
  EXPECT(*way_to_join(box_in(kHere), kThere) == JoinWay::kDiscard);
  EXPECT(*way_to_join(box_in(kThere, {"pi1", "pi2"}, {"photos"}), kThere) == JoinWay::kBack);
}

TEST_CASE("a box that has something is refused, and told what to do") {
  auto data = way_to_join(box_in(kHere, {}, {"photos", "logs"}), kThere);
  REQUIRE(data.is(ErrorCode::kConflict));
  EXPECT(data.error().message.find("photos, logs") != std::string::npos);
  EXPECT(data.error().message.find("`covey invite` on this node") != std::string::npos);
  auto member = way_to_join(box_in(kHere, {"pi1", "pi2"}), kThere);
  REQUIRE(member.is(ErrorCode::kConflict));
  EXPECT(member.error().message.find("covey node remove") != std::string::npos);
}

TEST_CASE("boxes and wishes survive their way to the node") {
  Box box = box_from(to_api(box_in(kHere, {"pi1"}, {"photos"})));
  EXPECT((box.node.bytes[0] == 9 && box.cluster == kHere));
  EXPECT((box.others.front() == "pi1" && box.buckets.front() == "photos"));
  EXPECT_FALSE(box_from({}).cluster);
  Joining wish{ClusterSecret::random(), kThere, "pi2", "attic", {"a", "::1"}, {"a:1", "b:2"}, true};
  auto read = joining_from(to_api(wish));
  REQUIRE(read);
  EXPECT(read->secret.hex() == wish.secret.hex());
  EXPECT((read->cluster == kThere && read->name == "pi2" && read->seeds == wish.seeds));
  EXPECT(joining_from({}).is(ErrorCode::kInvalid));
}
