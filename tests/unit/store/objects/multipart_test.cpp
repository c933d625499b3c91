#include "base/async/together.h"
#include "store/objects/model/refusal.h"
#include "tests/unit/store/objects/fixture.h"
#include "tests/unit/test.h"

using namespace covey;

namespace {

struct UploadFixture : ObjectsFixture {
  UploadId start(std::string key) {
    CreateUploadRequest request;
    request.bucket = b;
    request.key = std::move(key);
    return loop.run(store->uploads().create(std::move(request), later())).value().id;
  }
  Result<PartInfo> part(UploadId id, uint32_t number, std::string bytes, std::string etag) {
    UploadPartRequest request{b, "k", id, number};
    TextBody body(std::move(bytes), std::move(etag));
    return loop.run(store->uploads().put_part(request, body, later()));
  }
  Result<ObjectInfo> complete(UploadId id, std::vector<CompletePart> parts,
                              Conditions conditions = {}) {
    CompleteRequest request;
    request.bucket = b;
    request.key = "k";
    request.upload = id;
    request.parts = std::move(parts);
    request.conditions = std::move(conditions);
    return loop.run(store->uploads().complete(request, later()));
  }
};

CompletePart named(uint32_t number, std::string etag) {
  CompletePart part;
  part.number = number;
  part.etag = std::move(etag);
  return part;
}

constexpr size_t kPart = 5 << 20;
const std::string kA(32, 'a'), kB(32, 'b');

}  // namespace

TEST_CASE_FIXTURE(UploadFixture,
                  "parts become one object, and the same Complete gets the same answer") {
  UploadId id = start("k");
  std::string first = sample(kPart + 5), second = sample(100);
  REQUIRE(part(id, 7, second, kB).has_value());
  REQUIRE(part(id, 2, first, kA).has_value());
  auto info = complete(id, {named(2, kA), named(7, kB)});
  REQUIRE(info.has_value());
  EXPECT(info->etag.substr(32) == "-2");
  EXPECT(info->size == kPart + 105);
  EXPECT(get("k").value() == first + second);
  RangeSpec across;
  across.first = kPart, across.last = kPart + 9;
  EXPECT(get("k", across).value() == (first + second).substr(kPart, 10));
  GetRequest by_part;
  by_part.bucket = b, by_part.key = "k", by_part.part_number = 7;
  EXPECT(loop.run(store->head(by_part, later())).value().length == 100);
  by_part.part_number = 1;
  EXPECT(loop.run(store->head(by_part, later())).value().refused->code == ErrorCode::kInvalidPart);
  auto again = complete(id, {named(2, kA), named(7, kB)});
  REQUIRE(again.has_value());
  EXPECT(again->version == info->version);
  EXPECT(part(id, 1, "x", kA).is(ErrorCode::kNoSuchUpload));
}

TEST_CASE_FIXTURE(UploadFixture, "a Complete that is wrong leaves the upload open") {
  UploadId id = start("k");
  REQUIRE(part(id, 1, "small", kA).has_value());
  REQUIRE(part(id, 2, "last", kB).has_value());
  EXPECT(complete(id, {named(2, kB), named(1, kA)}).is(ErrorCode::kInvalidPartOrder));
  EXPECT(complete(id, {named(1, kB)}).is(ErrorCode::kInvalidPart));
  auto missing = complete(id, {named(3, "an \"odd\" name")});
  REQUIRE(missing.is(ErrorCode::kInvalidPart));
  EXPECT(refused_part(missing.error())->number == 3);
  EXPECT(refused_part(missing.error())->etag == "an \"odd\" name");
  auto small = complete(id, {named(1, kA), named(2, kB)});
  REQUIRE(small.is(ErrorCode::kEntityTooSmall));
  EXPECT(refused_part(small.error())->number == 1);
  EXPECT(refused_part(small.error())->size_bytes == 5);
  EXPECT(refused_part(small.error())->etag == kA);
  REQUIRE(put("k", "there").has_value());
  Conditions create;
  create.if_none_match = {"*"};
  EXPECT(complete(id, {named(2, kB)}, create).is(ErrorCode::kPreconditionFailed));
  EXPECT(complete(id, {named(2, kB)}).has_value());
  EXPECT(get("k").value() == "last");
}

TEST_CASE_FIXTURE(UploadFixture, "uploads are listed by key until they end") {
  UploadId first = start("k"), second = start("k");
  start("other/x");
  ListUploadsRequest request;
  request.bucket = b;
  ListUploadsResult all = loop.run(store->uploads().list(request, later())).value();
  EXPECT(all.uploads.size() == 3);
  request.limit = 1;
  std::vector<std::string> seen;
  for (int pages = 0; pages < 5; ++pages) {
    ListUploadsResult page = loop.run(store->uploads().list(request, later())).value();
    for (const auto& upload : page.uploads) seen.push_back(upload.id.hex());
    if (!page.truncated) break;
    request.key_marker = page.next_key;
    request.upload_marker = page.next_upload;
  }
  EXPECT(seen.size() == 3);
  EXPECT(loop.run(store->uploads().abort(b, "k", first, later())).has_value());
  EXPECT(loop.run(store->uploads().abort(b, "k", first, later())).is(ErrorCode::kNoSuchUpload));
  EXPECT(loop.run(store->uploads().abort(b, "k", second, later())).has_value());
  request = ListUploadsRequest();
  request.bucket = b;
  EXPECT(loop.run(store->uploads().list(request, later())).value().uploads.size() == 1);
}

TEST_CASE_FIXTURE(UploadFixture, "uploads of one key that are completed at once all succeed") {
  registers.round_trip = std::chrono::milliseconds(20);
  std::vector<Task<Result<ObjectInfo>>> completes;
  for (int i = 0; i < 20; ++i) {
    CompleteRequest request;
    request.bucket = b, request.key = "k";
    request.upload = start("k");
    REQUIRE(part(request.upload, 1, std::to_string(i), kA).has_value());
    request.parts.push_back(named(1, kA));
    completes.push_back(store->uploads().complete(std::move(request), later()));
  }
  EXPECT(loop.run(together(std::move(completes))).has_value());
  EXPECT(get("k").has_value());
}

TEST_CASE_FIXTURE(UploadFixture, "an upload that is completed many times at once has one answer") {
  registers.round_trip = std::chrono::milliseconds(20);
  const UploadId id = start("k");
  REQUIRE(part(id, 1, "x", kA).has_value());
  REQUIRE(part(id, 2, "y", kB).has_value());
  auto complete_with = [&](uint32_t number, std::string etag, Conditions conditions) {
    CompleteRequest request;
    request.bucket = b, request.key = "k", request.upload = id;
    request.parts.push_back(named(number, std::move(etag)));
    request.conditions = std::move(conditions);
    return store->uploads().complete(std::move(request), later());
  };
  Conditions create;
  create.if_none_match = {"*"};
  std::vector<Task<Result<ObjectInfo>>> completes;
  for (int i = 0; i < 30; ++i) completes.push_back(complete_with(1, kA, create));
  auto made = loop.run(together(std::move(completes)));
  REQUIRE(made.has_value());
  for (const ObjectInfo& one : *made) EXPECT(one.version == made->front().version);
  EXPECT(get("k").value() == "x");
  EXPECT(loop.run(complete_with(2, kB, {})).is(ErrorCode::kNoSuchUpload));
}

// finish_complete() may take a head for one that a blind write hid only if it can tell a blind
// write from one that looked at what stood there (cluster_sim, seed 665 once).
TEST_CASE_FIXTURE(UploadFixture, "a head written under a condition says so and what it replaced") {
  auto row_of = [this](const Conditions& conditions, const std::optional<std::string>& current) {
    rows::HeadMutation want;
    want.set_kind(rows::HeadMutation::PUT);
    want.set_row(rows::HeadRow().SerializeAsString());
    set_conditions(*want.mutable_conditions(), conditions);
    Mutation mutation;
    mutation.body = encode_mutation(want.conditions().ByteSizeLong() == 0, want);
    rows::HeadRow row;
    CHECK(row.ParseFromString(tables.heads.apply(current, mutation).value().row));
    return row;
  };
  rows::HeadRow before;
  before.set_version("0123456789abcdef");
  Conditions create, replace;
  create.if_none_match = {"*"};
  replace.if_match = {"*"};
  rows::HeadRow blind = row_of({}, before.SerializeAsString());
  EXPECT(!blind.conditional());
  rows::HeadRow created = row_of(create, std::nullopt);
  EXPECT(created.conditional());
  EXPECT(created.replaced().empty());
  rows::HeadRow replaced = row_of(replace, before.SerializeAsString());
  EXPECT(replaced.conditional());
  EXPECT(replaced.replaced() == before.version());
}

TEST_CASE_FIXTURE(UploadFixture, "a part is copied even if its row cannot name all its extents") {
  // Each round appends an inline part, so that the next copy has one more extent with its bytes.
  std::string bytes = sample(kPart);
  REQUIRE(put("k", bytes).has_value());
  for (int round = 0; round < 12; ++round) {
    const UploadId id = start("k");
    const CopyPartRequest whole{.to = {b, "k", id, 1}, .source_bucket = b, .source_key = "k"};
    const auto copied = loop.run(store->uploads().copy_part(whole, later()));
    REQUIRE(copied.has_value());
    REQUIRE(part(id, 2, sample(4000), kB).has_value());
    REQUIRE(complete(id, {named(1, copied->etag), named(2, kB)}).has_value());
    bytes += sample(4000);
  }
  EXPECT((get("k").value() == bytes));
  EXPECT(blocks.blocks.size() > kPart / kBlockBytes);
}
