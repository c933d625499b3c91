// Attachments and fences while the nodes adopt a new layout at different times.
#include "tests/unit/store/register/three.h"

using namespace covey;

namespace {

// C lacks the attachment "old", and only A and B have adopted the new layout.
struct LaggingLayout : Three {
  LaggingLayout() {
    fate = [](int, int to, bool, Verb) { return to == kC ? Delays(lost()) : Delays(); };
    EXPECT(put(kA, "old").has_value());
    fate = nullptr;
    ++joint->epoch;
    joint->next = joint->current;
    for (const int name : {kA, kB}) loop.run(node(name).adopt(joint));
  }

  Status put(int name, const std::string& suffix) {
    const Attachment row{VersionId{}, suffix, Blob::own("body")};
    return loop.run(node(name).now->service->put_attachments(0, {row}, Fence{}, deadline()));
  }
  Result<std::string> get(int name, const std::string& suffix) {
    return loop.run(node(name).now->service->read_attachment(0, VersionId{}, suffix, deadline()));
  }
  Status fence(int name) {
    return loop.run(node(name).now->service->fence(0, Fence{rng.id<BucketId>(), 2}, deadline()));
  }
  Task<void> adopt_later() {
    co_await loop.sleep(milliseconds(300));
    co_await node(kC).adopt(joint);
  }
  TimePoint deadline() { return loop.after(milliseconds(4000)); }

  std::shared_ptr<LayoutState> joint = std::make_shared<LayoutState>(*layout);
};

}  // namespace

TEST_CASE("requests wait until their node has the new layout") {
  LaggingLayout three;
  Scope adoption;
  adoption.spawn(three.adopt_later());
  SUBCASE("read") { EXPECT(three.get(Three::kC, "old").value_or("") == "body"); }
  SUBCASE("write") { EXPECT(three.put(Three::kC, "new").has_value()); }
  SUBCASE("fence") { EXPECT(three.fence(Three::kC).has_value()); }
  three.loop.run(adoption.join());
}

TEST_CASE("requests end at their deadline if the new layout never arrives") {
  LaggingLayout three;
  three.begin();
  SUBCASE("read") { EXPECT(three.get(Three::kC, "old").is(ErrorCode::kUnavailable)); }
  SUBCASE("write") { EXPECT(three.put(Three::kC, "new").is(ErrorCode::kUnavailable)); }
  SUBCASE("fence") { EXPECT(three.fence(Three::kC).is(ErrorCode::kUnavailable)); }
  EXPECT(three.at_ms() < 4200);
}
