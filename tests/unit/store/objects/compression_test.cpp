// Objects in a bucket that compresses: clients get their own bytes, and less is stored and read.
#include <sodium.h>

#include <numeric>

#include "store/objects/bodies/compressed_block.h"
#include "tests/fake/memory_tables.h"
#include "tests/unit/store/objects/compressible.h"
#include "tests/unit/store/objects/fixture.h"
#include "tests/unit/test.h"

using namespace covey;

namespace {

struct CompressingFixture : ObjectsFixture {
  MemoryTables control;
  EncryptionKeys keys{control, loop, {"secret"}};
  SimRng rng{1};

  CompressingFixture() {
    CHECK(sodium_init() >= 0);
    store->encryption().keys = &keys;
    set_compression("on");
  }
  void set_compression(std::string state) {
    b = loop.run(store->buckets().set("b", kCompressionSetting, std::move(state), later())).value();
  }
  size_t stored_bytes() const {
    return std::accumulate(blocks.blocks.begin(), blocks.blocks.end(), size_t{0},
                           [](size_t sum, const auto& block) { return sum + block.second.size(); });
  }
  Usage usage_of(const std::string& key) {
    const auto read = loop.run(registers.read(head_key(b->space, key), false, {}, later()));
    return tables.heads.usage(read.value().row.value());
  }

  // Often at the edge of an inline body, a frame or a block.
  size_t draw_size(size_t limit) {
    constexpr size_t kEdges[] = {
        128,         kInlineBytesMax,   kFrameBytes,     64 * kKiB,
        kBlockBytes, kCipherBlockBytes, 2 * kBlockBytes, 2 * kCipherBlockBytes};
    const size_t edge = kEdges[rng.below(std::size(kEdges))];
    return std::min(limit, rng.chance(0.5) ? edge - 2 + rng.below(5) : 1 + rng.below(2 * edge));
  }
  // Stretches of any length that compress and that do not.
  std::string draw_body(size_t size) {
    std::string bytes;
    while (bytes.size() < size) {
      const size_t stretch = draw_size(size - bytes.size());
      bytes += rng.chance(0.7) ? log_lines(rng, stretch) : random_bytes(rng, stretch);
    }
    return bytes;
  }
  RangeSpec draw_range(size_t size, size_t least = 1) {
    const size_t length = std::max(least, draw_size(size));
    const size_t first = draw_size(size - length + 1) - 1;
    return {.first = first, .last = first + length - 1};
  }
  void expect_content(const std::string& key, const std::string& bytes) {
    REQUIRE((get(key).value() == bytes));
    for (int i = 0; i < 8; ++i) {
      const RangeSpec range = draw_range(bytes.size());
      REQUIRE((get(key, range).value() == part_of(bytes, range)));
    }
  }
  static std::string part_of(const std::string& bytes, const RangeSpec& range) {
    return bytes.substr(*range.first, *range.last - *range.first + 1);
  }

  Result<ObjectInfo> copy(std::string from, std::string to, std::string client_key = {}) {
    CopyRequest request;
    request.source_bucket = request.bucket = b;
    request.source_key = std::move(from), request.key = std::move(to);
    if (!client_key.empty()) request.encryption.kind = Encryption::Kind::kClient;
    request.client_key = std::move(client_key);
    return loop.run(store->copy(std::move(request), later()));
  }
  // Each part is uploaded, or copied from a range of `source`. Returns the parts' bytes.
  std::vector<std::string> upload(const std::string& key, const std::string& source,
                                  const std::string& source_bytes) {
    CreateUploadRequest creation;
    creation.bucket = b, creation.key = key;
    CompleteRequest completion{
        b, key, loop.run(store->uploads().create(std::move(creation), later())).value().id};
    std::vector<std::string> parts;
    for (uint32_t number = 1; number <= 2; ++number) {
      const UploadPartRequest to{b, key, completion.upload, number};
      const size_t least = number == 1 ? kPartBytesMin : 1;
      Result<PartInfo> part = fail(ErrorCode::kCancelled);
      if (source_bytes.size() >= least && rng.chance(0.7)) {
        const RangeSpec range = draw_range(source_bytes.size(), least);
        parts.push_back(part_of(source_bytes, range));
        CopyPartRequest request{.to = to, .source_bucket = b, .source_key = source, .range = range};
        part = loop.run(store->uploads().copy_part(std::move(request), later()));
      } else {
        parts.push_back(draw_body(least - 1 + draw_size(3 * kMiB)));
        TextBody body(parts.back());
        part = loop.run(store->uploads().put_part(to, body, later()));
      }
      completion.parts.push_back({number, part.value().etag});
    }
    REQUIRE(loop.run(store->uploads().complete(std::move(completion), later())).has_value());
    return parts;
  }
};

}  // namespace

TEST_CASE("random ranges, copies and parts of compressed objects have the original bytes") {
  for (uint64_t seed = 1; seed <= 48; ++seed) {
    CAPTURE(seed);
    CompressingFixture f;
    f.rng = SimRng(seed);
    f.store->encryption().always = seed % 2 == 0;
    f.blocks.carried_bytes = seed % 3 == 0 ? kCarriedBytesMax : 0;
    if (seed % 5 == 0) f.memory.reads.set_limit(64 * kKiB);  // readers take one frame at a time
    std::string bytes = f.draw_body(f.draw_size(3 * kMiB));
    REQUIRE(f.put("0", bytes).value().size == bytes.size());
    f.expect_content("0", bytes);
    REQUIRE(f.copy("0", "copy").has_value());
    f.expect_content("copy", bytes);
    for (int step = 1; step <= (seed <= 8 ? 3 : 0); ++step) {
      const std::string key = std::to_string(step);
      const std::vector<std::string> parts = f.upload(key, std::to_string(step - 1), bytes);
      bytes = parts[0] + parts[1];
      f.expect_content(key, bytes);
      const GetRequest request{.bucket = f.b, .key = key, .part_number = 2};
      const auto second = f.loop.run(f.store->head(request, f.later()));
      EXPECT((second.value().first == parts[0].size() && second->length == parts[1].size()));
    }
  }
}

TEST_CASE_FIXTURE(CompressingFixture, "an object's row counts the bytes that compression saves") {
  store->encryption().always = false;
  const std::string body = log_lines(rng, 3 * kMiB) + random_bytes(rng, 2 * kMiB);
  REQUIRE(put("k", body).has_value());
  EXPECT(usage_of("k").bytes == 5 * kMiB);
  EXPECT(std::cmp_equal(usage_of("k").compressed_bytes(), stored_bytes()));
  EXPECT(stored_bytes() < 3 * kMiB);
  REQUIRE(copy("k", "copy").has_value());
  EXPECT(usage_of("copy") == usage_of("k"));
  const size_t before = stored_bytes();
  upload("parts", "", "");
  EXPECT(usage_of("parts").saved_bytes > 0);
  EXPECT(std::cmp_equal(usage_of("parts").compressed_bytes(), stored_bytes() - before));
  REQUIRE(put("small", log_lines(rng, 4000)).has_value());
  EXPECT(usage_of("small").saved_bytes > 3000);
}

TEST_CASE_FIXTURE(CompressingFixture, "a range fetches little more than its own frames") {
  // Hexadecimal digits halve, so that each block is much larger than what a range may fetch.
  const std::string body = hex_encode(random_bytes(rng, 2 * kMiB));
  REQUIRE(put("k", body).has_value());
  REQUIRE(stored_bytes() < body.size() * 6 / 10);
  for (int i = 0; i < 50; ++i) {
    const RangeSpec range = draw_range(body.size());
    const uint64_t frames = *range.last / kFrameBytes - *range.first / kFrameBytes + 1;
    blocks.read_bytes = 0;
    REQUIRE((get("k", range).value() == part_of(body, range)));
    EXPECT(blocks.read_bytes < frames * kFrameBytes * 6 / 10);
  }
}

TEST_CASE_FIXTURE(CompressingFixture, "nothing is compressed for SSE-C, or with compression off") {
  const std::string body = log_lines(rng, 100'000), client_key(32, 'k');
  PutRequest request;
  request.bucket = b, request.key = "own key", request.client_key = client_key;
  request.attributes.encryption.kind = Encryption::Kind::kClient;
  TextBody own(body);
  REQUIRE(loop.run(store->put(request, own, later())).has_value());
  EXPECT(stored_bytes() == sealed_bytes(body.size()));
  // A copy from SSE-KMS to SSE-C would otherwise share the source's blocks.
  request.key = "kms", request.client_key.clear();
  request.attributes.encryption.kind = Encryption::Kind::kKms;
  TextBody kms(body);
  REQUIRE(loop.run(store->put(request, kms, later())).has_value());
  REQUIRE(copy("kms", "copy", client_key).has_value());
  EXPECT((usage_of("kms").saved_bytes > 0 && usage_of("copy").saved_bytes == 0));
  set_compression("off");
  REQUIRE(put("later", body).has_value());
  EXPECT(usage_of("later").saved_bytes == 0);
  EXPECT((get("kms").value() == body));
}

TEST_CASE_FIXTURE(CompressingFixture, "a block that cannot be decompressed fails only its read") {
  store->encryption().always = false;
  int losses = 0;
  store->data().on_lost = [&losses](const ObjectName&) { ++losses; };
  const std::string body = log_lines(rng, 2 * kMiB);
  REQUIRE(put("k", body).has_value());
  std::string& second = blocks.blocks.rbegin()->second;
  std::fill(second.begin() + 100, second.end(), 'x');
  EXPECT(get("k").is(ErrorCode::kCorrupt));
  EXPECT((get("k", RangeSpec{0, kMiB - 1}).value() == body.substr(0, kMiB)));
  EXPECT((losses == 0 && blocks.blocks.size() == 2));
}
