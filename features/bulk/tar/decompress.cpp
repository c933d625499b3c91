#include "features/bulk/tar/decompress.h"

#include <bzlib.h>
#include <lz4frame.h>
#include <zlib.h>
#include <zstd.h>

#include <memory>
#include <string>
#include <utility>

#include "base/core/check.h"
#include "base/core/limits.h"
#include "features/bulk/tar/s2.h"

namespace covey {
namespace {

constexpr size_t kDecodedPieceBytes = 64 * kKiB;
constexpr int kZstdWindowLogMax = 23;  // 8 MiB, as `zstd -19` uses

struct CodecStep {
  size_t read = 0, written = 0;
  bool frame_ended = false;
};

struct GzipCodec {
  GzipCodec() { CHECK(inflateInit2(&stream, 16 + MAX_WBITS) == Z_OK); }
  ~GzipCodec() { inflateEnd(&stream); }
  Result<CodecStep> step(std::string_view in, std::string& out) {
    stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(in.data()));
    stream.next_out = reinterpret_cast<Bytef*>(out.data());
    stream.avail_in = static_cast<uInt>(in.size()),
    stream.avail_out = static_cast<uInt>(out.size());
    const int status = inflate(&stream, Z_NO_FLUSH);
    if (status != Z_OK && status != Z_STREAM_END && status != Z_BUF_ERROR)
      return fail(ErrorCode::kInvalid, "invalid gzip data");
    return CodecStep{in.size() - stream.avail_in, out.size() - stream.avail_out,
                     status == Z_STREAM_END};
  }
  z_stream stream{};
};

struct Bzip2Codec {
  Bzip2Codec() { CHECK(BZ2_bzDecompressInit(&stream, 0, 0) == BZ_OK); }
  ~Bzip2Codec() { BZ2_bzDecompressEnd(&stream); }
  Result<CodecStep> step(std::string_view in, std::string& out) {
    stream.next_in = const_cast<char*>(in.data()), stream.next_out = out.data();
    stream.avail_in = static_cast<unsigned>(in.size());
    stream.avail_out = static_cast<unsigned>(out.size());
    const int status = BZ2_bzDecompress(&stream);
    if (status < 0) return fail(ErrorCode::kInvalid, "invalid bzip2 data");
    return CodecStep{in.size() - stream.avail_in, out.size() - stream.avail_out,
                     status == BZ_STREAM_END};
  }
  bz_stream stream{};
};

struct ZstdCodec {
  ZstdCodec() { ZSTD_DCtx_setParameter(context, ZSTD_d_windowLogMax, kZstdWindowLogMax); }
  ~ZstdCodec() { ZSTD_freeDCtx(context); }
  Result<CodecStep> step(std::string_view in, std::string& out) const {
    ZSTD_inBuffer input{in.data(), in.size(), 0};
    ZSTD_outBuffer output{out.data(), out.size(), 0};
    const size_t left = ZSTD_decompressStream(context, &output, &input);
    if (ZSTD_isError(left))
      return fail(ErrorCode::kInvalid, std::string("zstd: ") + ZSTD_getErrorName(left));
    return CodecStep{input.pos, output.pos, left == 0};
  }
  ZSTD_DCtx* context = ZSTD_createDCtx();
};

struct Lz4Codec {
  Lz4Codec() { CHECK(LZ4F_createDecompressionContext(&context, LZ4F_VERSION) == 0); }
  ~Lz4Codec() { LZ4F_freeDecompressionContext(context); }
  Result<CodecStep> step(std::string_view in, std::string& out) const {
    size_t read = in.size(), written = out.size();
    const size_t left = LZ4F_decompress(context, out.data(), &written, in.data(), &read, nullptr);
    if (LZ4F_isError(left)) return fail(ErrorCode::kInvalid, "invalid LZ4 data");
    return CodecStep{read, written, left == 0};
  }
  LZ4F_dctx* context = nullptr;
};

// Parallel compressors write several frames in a row.
template <class Codec>
struct DecodedFrames {
  Result<std::string_view> operator()() {
    while (true) {
      if (in.empty()) {
        TRY(in, source());
      }
      if (!frame && (in.empty() || in.front() == '\0')) {  // no frame begins with a zero
        TRY_STATUS(read_padding(std::exchange(in, {}), source));
        return std::string_view();
      }
      if (!frame) frame = std::make_shared<Codec>();
      TRY(const CodecStep step, frame->step(in, out));
      in.remove_prefix(step.read);
      if (step.frame_ended) frame.reset();
      if (step.written > 0) return std::string_view(out).substr(0, step.written);
      if (step.read == 0 && frame) return truncated_archive();
    }
  }
  ByteStream source;
  std::string_view in;
  std::string out = std::string(kDecodedPieceBytes, '\0');
  std::shared_ptr<Codec> frame;  // shared only because a ByteStream must be copyable
};

}  // namespace

Result<ByteStream> decompressed(ByteStream source) {
  using namespace std::string_view_literals;
  auto rest = std::make_shared<ByteStream>(std::move(source));
  TRY(const std::string_view first, (*rest)());
  ByteStream all = [unread = first, rest]() mutable -> Result<std::string_view> {
    if (unread.empty()) return (*rest)();
    return std::exchange(unread, {});
  };
  auto has = [first](size_t at, std::string_view magic) {
    return first.substr(std::min(at, first.size())).starts_with(magic);
  };
  // A plain archive begins with a name, which may look like any of the signatures.
  if (has(257, "ustar")) return all;
  if (has(0, "\x1f\x8b")) return DecodedFrames<GzipCodec>{std::move(all)};
  if (has(0, "BZh")) return DecodedFrames<Bzip2Codec>{std::move(all)};
  if (has(0, "\x28\xb5\x2f\xfd") || has(1, "\x2a\x4d\x18"))
    return DecodedFrames<ZstdCodec>{std::move(all)};
  if (has(0, "\x04\x22\x4d\x18")) return DecodedFrames<Lz4Codec>{std::move(all)};
  if (has(0, "\xff\x06\0\0"sv)) return decoded_s2(std::move(all));
  if (has(0, "\3757zXZ") || has(0, "PK\3\4"))
    return fail(ErrorCode::kInvalid, "xz and ZIP are not supported; use tar with gzip or zstd");
  return all;
}

}  // namespace covey
