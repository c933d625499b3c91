// Data that no replica has: an error of the server's, never "no such key".
#include "tests/unit/store/objects/fixture.h"
#include "tests/unit/test.h"

using namespace covey;

namespace {

struct LostFixture : ObjectsFixture {
  std::vector<std::string> told;
  LostFixture() {
    store->data().on_lost = [this](ObjectName object) {
      told.push_back(object.bucket + "/" + object.key);
    };
  }
  void lose(uint32_t index) {
    std::erase_if(blocks.blocks, [&](const auto& entry) { return entry.first.index == index; });
  }
  Status copy(std::string from) {
    CopyRequest request;
    request.source_bucket = request.bucket = b;
    request.source_key = std::move(from), request.key = "copy";
    auto done = loop.run(store->copy(std::move(request), later()));
    if (!done) return std::unexpected<Error>(done.error());
    return {};
  }
  Status copy_part(std::string from, std::optional<RangeSpec> range) {
    CreateUploadRequest create;
    create.bucket = b, create.key = "parts";
    UploadId id = loop.run(store->uploads().create(std::move(create), later())).value().id;
    CopyPartRequest request;
    request.to = {b, "parts", id, 1};
    request.source_bucket = b, request.source_key = std::move(from), request.range = range;
    auto done = loop.run(store->uploads().copy_part(std::move(request), later()));
    if (!done) return std::unexpected<Error>(done.error());
    return {};
  }
  Status check(std::string key) {
    return loop.run(store->data().check({"b", std::move(key), {}}, later()));
  }
};

constexpr size_t kSize = 3 * (1 << 20) + 17;

}  // namespace

TEST_CASE_FIXTURE(LostFixture, "an object with a lost block is not served and not copied") {
  std::string bytes = sample(kSize);
  REQUIRE(put("k", bytes).has_value());
  REQUIRE(check("k").has_value());
  lose(2);
  EXPECT(get("k").is(ErrorCode::kCorrupt));
  EXPECT(told == std::vector<std::string>{"b/k"});
  EXPECT(copy("k").is(ErrorCode::kCorrupt));
  EXPECT(copy_part("k", std::nullopt).is(ErrorCode::kCorrupt));
  EXPECT(check("k").is(ErrorCode::kCorrupt));
  // What is left of it can be saved.
  RangeSpec whole, lost;
  whole.first = 100, whole.last = 2'000'000;
  lost.first = 2'000'000, lost.last = 2'500'000;
  EXPECT(get("k", whole).value() == bytes.substr(100, 1'999'901));
  EXPECT(copy_part("k", whole).has_value());
  EXPECT(get("k", lost).is(ErrorCode::kCorrupt));
  EXPECT(copy_part("k", lost).is(ErrorCode::kCorrupt));
  REQUIRE(put("k", bytes).has_value());
  EXPECT(get("k").value() == bytes);
  EXPECT(check("k").has_value());
}

TEST_CASE_FIXTURE(LostFixture, "a lost attachment is no missing key either") {
  REQUIRE(put("small", "body").has_value());
  registers.lose_attachments();
  EXPECT(get("small").is(ErrorCode::kCorrupt));
  EXPECT(told == std::vector<std::string>{"b/small"});
  EXPECT(copy("small").is(ErrorCode::kCorrupt));
  EXPECT(copy_part("small", std::nullopt).is(ErrorCode::kCorrupt));
  EXPECT(check("small").is(ErrorCode::kCorrupt));
}

TEST_CASE_FIXTURE(LostFixture, "who reads on after the object was replaced may try again") {
  REQUIRE(put("k", sample(kSize)).has_value());
  GetRequest request;
  request.bucket = b, request.key = "k";
  auto got = loop.run(store->get(request, later()));
  REQUIRE(got.has_value());
  auto removed = loop.run(store->get(request, later()));
  REQUIRE(removed.has_value());
  blocks.blocks.clear();
  REQUIRE(put("k", "new").has_value());
  EXPECT(loop.run(got->body->next()).is(ErrorCode::kUnavailable));
  REQUIRE(remove("k").has_value());
  EXPECT(loop.run(removed->body->next()).is(ErrorCode::kUnavailable));
  EXPECT(told.empty());
}
