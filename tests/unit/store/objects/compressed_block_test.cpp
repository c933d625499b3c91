// The format of a compressed block: its decisions, its nonces, and blocks that contradict their
// row.
#include "store/objects/bodies/compressed_block.h"

#include <zstd.h>

#include <set>

#include "tests/unit/store/objects/compressible.h"
#include "tests/unit/test.h"

using namespace covey;

namespace {

const BodyCipher kBlockCipher(CipherKind::kXChaCha20Poly1305, DataKey{1, 2, 3});

CompressedBlock described(const EncodedBlock& stored, size_t plain_bytes, uint32_t index,
                          const BodyCipher* cipher) {
  return {index, static_cast<uint32_t>(plain_bytes), stored.compressed_bytes, cipher};
}

}  // namespace

TEST_CASE("a block is compressed only if it shrinks by a quarter") {
  SimRng rng(1);
  const std::string log = log_lines(rng, kBlockBytes), noise = random_bytes(rng, kBlockBytes);
  const auto mixed = [&](size_t percent) {
    return log.substr(0, kBlockBytes * percent / 100) + noise.substr(kBlockBytes * percent / 100);
  };
  EXPECT(compress_block(log, 0, nullptr).value().compressed_bytes < kBlockBytes / 4);
  EXPECT(compress_block(mixed(40), 0, nullptr).has_value());
  EXPECT(!compress_block(mixed(20), 0, nullptr));
  EXPECT(!compress_block(noise.substr(0, 4 * kKiB) + log, 0, nullptr));  // the trial decides
  for (const size_t size : {256, 1000, 4096, 100'000}) {
    EXPECT(may_compress(log.substr(0, size)));
    EXPECT(!may_compress(noise.substr(0, size)));
  }
}

TEST_CASE("no two chunks of a body are sealed with the same nonce") {
  // The first bytes of a chunk, XOR those of its plain text, are the key stream of its nonce.
  std::set<std::string> streams;
  size_t chunks = 0;
  const auto note = [&](std::string_view sealed, std::string_view plain) {
    std::string stream(sealed.substr(0, 8));
    for (size_t i = 0; i < stream.size(); ++i) stream[i] = static_cast<char>(stream[i] ^ plain[i]);
    streams.insert(stream), ++chunks;
  };
  SimRng rng(2);
  // Frames that do not compress are as long as a frame can be.
  const std::string plain =
      log_lines(rng, 9 * size_t{kFrameBytes}) + random_bytes(rng, 8 * size_t{kFrameBytes});
  const EncodedBlock clear = compress_block(plain, 0, nullptr).value();
  const CompressedBlock clear_block = described(clear, plain.size(), 0, nullptr);
  for (uint32_t index = 0; index < 20; ++index) {
    const EncodedBlock sealed = compress_block(plain, index, &kBlockCipher).value();
    const CompressedBlock block = described(sealed, plain.size(), index, &kBlockCipher);
    REQUIRE(sealed.bytes.size() == block.stored_bytes());
    note(sealed.bytes.view(), clear.bytes.view());
    const Blob raw = kBlockCipher.seal(plain, uint64_t{index} * block.frame_count());
    for (uint32_t at = 0; at < plain.size(); at += kFrameBytes) {
      const FrameRange here = block.locate(sealed.bytes.view(), at, 1).value();
      const FrameRange there = clear_block.locate(clear.bytes.view(), at, 1).value();
      EXPECT(here.stored_bytes <= sealed_bytes(kCipherChunkBytes));
      note(sealed.bytes.view().substr(here.stored_offset),
           clear.bytes.view().substr(there.stored_offset));
      note(raw.view().substr(sealed_bytes(at)), std::string_view(plain).substr(at));
    }
  }
  EXPECT(streams.size() == chunks);
}

TEST_CASE("a sealed block is rejected if its bytes, its place or its sizes are changed") {
  SimRng rng(3);
  const std::string plain = log_lines(rng, 3 * size_t{kFrameBytes});
  const EncodedBlock stored = compress_block(plain, 5, &kBlockCipher).value();
  const CompressedBlock block = described(stored, plain.size(), 5, &kBlockCipher);
  const auto is_rejected = [](const CompressedBlock& as, std::string_view bytes) {
    return as.read(bytes, 0, as.plain_bytes).is(ErrorCode::kCorrupt);
  };
  EXPECT(block.read(stored.bytes.view(), 0, block.plain_bytes).value().view() == plain);
  for (size_t at = 0; at < stored.bytes.size(); at += at < 64 ? 1 : 997) {
    std::string changed(stored.bytes.view());
    changed[at] ^= 1;
    EXPECT(is_rejected(block, changed));
  }
  EXPECT(is_rejected(described(stored, plain.size(), 6, &kBlockCipher), stored.bytes.view()));
  EXPECT(is_rejected(described(stored, plain.size() - 1, 5, &kBlockCipher), stored.bytes.view()));
  const EncodedBlock small = compress_block(plain.substr(0, 999), 0, &kBlockCipher).value();
  EXPECT(kBlockCipher.open(small.bytes.view(), 0).is(ErrorCode::kCorrupt));
}

TEST_CASE("a frame cannot expand beyond its stated size") {
  const std::string zeros(16 * kMiB, '\0');
  std::string bomb(kFrameBytes, '\0');
  bomb.resize(ZSTD_compress(bomb.data(), bomb.size(), zeros.data(), zeros.size(), 1));
  const CompressedBlock block{0, kFrameBytes, static_cast<uint32_t>(bomb.size()), nullptr};
  EXPECT(block.read(bomb, 0, 1).is(ErrorCode::kCorrupt));
}

TEST_CASE("no table or size makes a read leave its block") {
  SimRng rng(4);
  const std::string plain = log_lines(rng, 5 * size_t{kFrameBytes} + 100);
  const EncodedBlock stored = compress_block(plain, 0, nullptr).value();
  for (int round = 0; round < 2000; ++round) {
    CompressedBlock block = described(stored, plain.size(), 0, nullptr);
    std::string bytes(stored.bytes.view());
    if (round % 2 == 0) {
      bytes[rng.below(block.stored_table_bytes())] ^= static_cast<char>(1 + rng.below(255));
    } else {
      block.compressed_bytes = static_cast<uint32_t>(rng.below(bytes.size()));
      bytes.resize(block.compressed_bytes);
    }
    REQUIRE(block.read(bytes, 0, block.plain_bytes).is(ErrorCode::kCorrupt));
  }
}
