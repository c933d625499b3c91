#include "store/objects/model/checksum.h"

#include <algorithm>

#include "base/core/ids.h"
#include "tests/unit/test.h"

using namespace covey;

TEST_CASE("digests: the known answers, and in pieces") {
  const std::pair<DigestKind, std::string> known[] = {
      {DigestKind::kMd5, "25f9e794323b453885f5181f1b624d0b"},
      {DigestKind::kSha1, "f7c3bc1d808e04732adf679965ccc34ca7ae3441"},
      {DigestKind::kSha256, "15e2b0d3c33891ebb0f1ef609ec419420c20e320ce94c65fbc8c3312448eb225"},
      {DigestKind::kCrc32, "cbf43926"},
      {DigestKind::kCrc32c, "e3069283"},
      {DigestKind::kCrc64Nvme, "ae8b14860a799888"},
      {DigestKind::kXxh64, "8cb841db40e6ae83"},
  };
  for (const auto& [kind, answer] : known) {
    CAPTURE(answer);
    EXPECT(hex_encode(digest(kind, "123456789")) == answer);
    Digest running(kind);
    for (int round = 0; round < 2; ++round) {  // it starts again
      running.update("12345");
      running.update("6789");
      EXPECT(hex_encode(running.finish()) == answer);
    }
  }
  // xxHash's own answers for no input.
  EXPECT(hex_encode(digest(DigestKind::kXxh64, "")) == "ef46db3751d8e999");
  EXPECT(hex_encode(digest(DigestKind::kXxh3, "")) == "2d06800538d394c2");
  EXPECT(hex_encode(digest(DigestKind::kXxh128, "")) == "99aa06d3014798d86001c324468d497f");
}

TEST_CASE("the table of algorithms is right about each") {
  EXPECT(std::is_sorted(std::begin(kChecksumAlgorithms), std::end(kChecksumAlgorithms),
                        [](const auto& a, const auto& b) { return a.name < b.name; }));
  for (const ChecksumAlgorithm& algorithm : kChecksumAlgorithms) {
    CAPTURE(std::string(algorithm.name));
    EXPECT(find_checksum_algorithm(algorithm.name) == &algorithm);
    EXPECT(digest(algorithm.digest, "x").size() == algorithm.bytes);
    std::string value = base64_encode(digest(algorithm.digest, "x"));
    EXPECT(composite_checksum(algorithm.name, {value}).has_value() == algorithm.composite);
    EXPECT(combine_full_object(algorithm.name, {{value, 1}}).has_value() == algorithm.full_object);
  }
  EXPECT(find_checksum_algorithm("CRC99") == nullptr);
  EXPECT(find_checksum_algorithm(kDefaultChecksum) != nullptr);
}

TEST_CASE("a full-object checksum is that of the joined bytes") {
  for (const char* name : {"CRC32", "CRC32C", "CRC64NVME"}) {
    DigestKind kind = find_checksum_algorithm(name)->digest;
    auto value = [&](std::string_view bytes) { return base64_encode(digest(kind, bytes)); };
    auto whole =
        combine_full_object(name, {{value("12345"), 5}, {value(""), 0}, {value("6789"), 4}});
    EXPECT(whole.value() == value("123456789"));
  }
  EXPECT(combine_full_object("CRC32", {{"not base64", 1}}).is(ErrorCode::kInvalid));
}

TEST_CASE("a full-object checksum of 10,000 parts, of equal and of changing sizes") {
  for (const char* name : {"CRC32", "CRC32C", "CRC64NVME"}) {
    const DigestKind kind = find_checksum_algorithm(name)->digest;
    Digest whole(kind);
    std::vector<std::pair<std::string, uint64_t>> parts;
    for (size_t i = 0; i < 10000; ++i) {
      const size_t size = i == 7000 ? (5 << 20) + 1 : i < 5000 ? 100 : i * 31 % 500;
      const std::string part(size, static_cast<char>(i));
      whole.update(part);
      parts.emplace_back(base64_encode(digest(kind, part)), size);
    }
    EXPECT(combine_full_object(name, parts).value() == base64_encode(whole.finish()));
    // A part of 5 GiB is five parts of 1 GiB.
    const std::string some = parts[1].first;
    std::vector<std::pair<std::string, uint64_t>> fifths(5, {some, uint64_t{1} << 30});
    const std::string large = combine_full_object(name, fifths).value();
    fifths.insert(fifths.begin(), parts[2]);
    EXPECT(combine_full_object(name, {parts[2], {large, uint64_t{5} << 30}}).value() ==
           combine_full_object(name, fifths).value());
  }
}

TEST_CASE("a composite checksum is one of the parts' checksums, and counts them") {
  std::string first = digest(DigestKind::kSha256, "a"), second = digest(DigestKind::kSha256, "b");
  EXPECT(composite_checksum("SHA256", {base64_encode(first), base64_encode(second)}).value() ==
         base64_encode(digest(DigestKind::kSha256, first + second)) + "-2");
  EXPECT(composite_checksum("SHA1", {base64_encode(first)}).is(ErrorCode::kInvalid));
}
