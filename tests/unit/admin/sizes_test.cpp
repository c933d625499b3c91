// What is told of sizes, quotas and room.
#include "admin/sizes.h"

#include "admin/room.h"
#include "base/core/limits.h"
#include "tests/unit/test.h"

namespace covey {
namespace {

struct Made {
  Sizes sizes;
  void add(const std::string& name, int64_t bytes, Quota quota = {}) {
    auto bucket = std::make_shared<BucketState>();
    bucket->name = name, bucket->owner = "alice-id", bucket->quota = quota;
    const size_t number = sizes.buckets.size() + 1;
    bucket->id.bytes[0] = static_cast<uint8_t>(number);
    bucket->id.bytes[1] = static_cast<uint8_t>(number >> 8);
    bucket->space = {bucket->id, 8, 256, false};
    sizes.holds[bucket->id] = {.objects = 1, .bytes = bytes};
    sizes.users[bucket->owner] += sizes.holds[bucket->id];
    sizes.buckets.push_back(bucket);
  }
};

size_t count_of(const std::string& text, std::string_view what) {
  size_t count = 0;
  for (size_t at = text.find(what); at != std::string::npos; at = text.find(what, at + 1)) ++count;
  return count;
}

}  // namespace

TEST_CASE("metrics name the largest buckets and count all") {
  Made made;
  for (int64_t i = 0; i < 300; ++i) made.add("b" + std::to_string(i), i);
  MetricText out;
  tell_sizes(out, made.sizes);
  const std::string text = out.take();
  EXPECT(count_of(text, "covey_bucket_size_bytes{") == kBucketSeriesMax);
  EXPECT(text.find("covey_bucket_size_bytes{bucket=\"b299\"} 299\n") != std::string::npos);
  EXPECT(text.find("{bucket=\"b99\"}") == std::string::npos);
  EXPECT(text.find("covey_objects 300\n") != std::string::npos);
  EXPECT(count_of(text, "covey_bucket_quota_bytes{") == 0);
}

TEST_CASE("a quota that is nearly used is a problem of its bucket or user") {
  Made made;
  made.add("half", 50, {.bytes = 100, .objects = {}});
  made.add("near", 90, {.bytes = 100, .objects = {}});
  made.add("full", 10, {.bytes = {}, .objects = 1});
  const Quota quota{.bytes = 160, .objects = {}};
  auto problems = quota_problems(made.sizes, {{"alice-id", "alice", quota}, {"x", "bob", quota}});
  REQUIRE(problems.size() == 3);
  EXPECT(problems[0].bucket == "near");
  EXPECT(problems[0].what == "bucket near has used 90% of its quota: 90 B of 100 B");
  EXPECT(problems[1].what == "bucket full has used all of its quota: 1 of 1 objects");
  EXPECT(problems[2].user == "alice");
  EXPECT(problems[1].id() != problems[2].id());
}

TEST_CASE("a count says when somebody was not heard") {
  Made made;
  made.add("b", 5);
  api::Bucket shown;
  tell_bucket(shown, nullptr, *made.sizes.buckets[0], {});
  EXPECT_FALSE(shown.usage);
  tell_bucket(shown, &made.sizes, *made.sizes.buckets[0], {});
  EXPECT(shown.usage.value().exact == true);
  for (PartitionId p = 0; p < 256; ++p) made.sizes.behind.push_back(p);
  tell_bucket(shown, &made.sizes, *made.sizes.buckets[0], {});
  EXPECT(shown.usage.value().exact == false);
}

TEST_CASE("of a quota only what is named changes") {
  const Quota old{.bytes = 5, .objects = 6};
  auto changed = [&old](const char* json) -> Result<Quota> {
    api::Quota change;
    TRY_STATUS(api::read_json(json, change));
    return changed_quota(old, change);
  };
  EXPECT(changed(R"({"bytes": 7})").value() == Quota{.bytes = 7, .objects = 6});
  EXPECT(changed(R"({"bytes": null, "objects": null})").value() == Quota());
  for (const char* bad : {"{}", "[]", "null", R"({"bytes": -1})", R"({"objects": "5"})"})
    EXPECT(changed(bad).is(ErrorCode::kInvalid));
}

TEST_CASE("room is what can still come, and names the box that ends it") {
  std::vector<Member> members;
  std::vector<NodeView> nodes;
  for (uint8_t i = 1; i <= 3; ++i) {
    Member member{{}, "n" + std::to_string(i), "z" + std::to_string(i), 100 * kGiB};
    member.id.bytes[0] = i;
    NodeView node;
    node.id = member.id, node.used_bytes = 10 * kGiB, node.free_bytes = 500 * kGiB;
    members.push_back(member), nodes.push_back(node);
  }
  auto layout = assign_layout(nullptr, members, 256);
  REQUIRE(layout.has_value());
  api::Room room = cluster_room(*layout, nodes, std::nullopt).value();
  EXPECT(room.bytes == 100 * kGiB);
  EXPECT(room.free_bytes == 90 * kGiB);
  EXPECT(room.full_first.empty());
  nodes[1].free_bytes = 20 * kGiB;
  room = cluster_room(*layout, nodes, std::nullopt).value();
  EXPECT(room.free_bytes == 20 * kGiB);
  EXPECT(room.full_first == "n2");
  nodes[1].room_bytes = 0;  // what a box says of itself counts
  room = cluster_room(*layout, nodes, std::nullopt).value();
  EXPECT(room.free_bytes == 0);
}

TEST_CASE("a box has room for what an upload would be taken for") {
  BoxSpace box;
  box.capacity_bytes = 100 * kGiB, box.free_bytes = {40 * kGiB, 40 * kGiB};
  EXPECT(room_on(box) == 80 * kGiB);
  // Small objects use up what it offers as large ones do.
  box.row_bytes = 30 * kGiB;
  EXPECT(room_on(box) == 70 * kGiB);
  box.capacity_bytes = 200 * kGiB;
  box.garbage_bytes = 5 * kGiB;  // compaction gives it back
  EXPECT(room_on(box) == 85 * kGiB);
  // Too little for another segment.
  box.garbage_bytes = 0, box.free_bytes = {45 * kMiB, 45 * kMiB};
  EXPECT(room_on(box) == 0);
  box.refuses = true, box.garbage_bytes = 5 * kGiB;
  EXPECT(room_on(box) == 0);
}

TEST_CASE("where metadata has a disk of its own, both disks have to take their share") {
  BoxSpace box;
  box.capacity_bytes = 1000 * kGiB, box.free_bytes = {1000 * kGiB}, box.rows_free_bytes = 10 * kGiB;
  box.row_bytes = 200 * kKiB;
  EXPECT(room_on(box) > 990 * kGiB);  // nothing is there yet
  box.row_bytes = 5 * kGiB;           // small objects only: their disk ends it
  EXPECT(room_on(box) / kGiB == 10);
  box.block_bytes = 5 * kGiB;  // half of all
  EXPECT(room_on(box) / kGiB == 20);
  box.block_bytes = 500 * kGiB;  // large ones
  EXPECT(room_on(box) / kGiB == 500);
}

}  // namespace covey
