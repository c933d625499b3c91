// open_body(): the body of a PUT, unframed and hashed while it flows. A piece is hashed on the pool
// while the next one is read and this one is stored; MD5 and SHA-256 run apart. Small bodies are
// hashed where they are: a hop to the pool would cost more.
#include <sodium.h>

#include <algorithm>
#include <memory>

#include "base/async/cohort.h"
#include "base/async/event.h"
#include "base/core/ids.h"
#include "base/core/limits.h"
#include "s3gw/auth/auth.h"
#include "s3gw/auth/checksum_headers.h"
#include "s3gw/auth/chunked.h"
#include "s3gw/auth/hash_queue.h"
#include "s3gw/auth/sigv4.h"
#include "s3gw/errors/errors.h"

namespace covey {
namespace {

constexpr size_t kInlineHashBytesMax = 32 * kKiB;
constexpr int64_t kLanesFromBytes = 128 * kKiB;  // a shorter body gains less than it would wait
constexpr size_t kInlineChunksMax = 16;          // each is a signature

std::unexpected<Error> invalid_body(std::string message, S3Code code = S3Code::kInvalidRequest) {
  return s3_error(code, std::move(message));
}

// What the client says its body is.
struct Expected {
  Authenticated who;
  int64_t bytes = -1;
  std::string md5;  // raw, or empty
  SentChecksum sent;
  const ChecksumAlgorithm* compute = nullptr;  // nullptr: no checksum
  bool crc64nvme = false;                      // beside that one
};

// The digests, shared by the source and the jobs on the pool. Only one job of each touches its
// digests at a time.
struct BodyHashes {
  explicit BodyHashes(Expected given) : expect(std::move(given)) {
    if (expect.compute) checksum.emplace(expect.compute->digest);
    if (expect.crc64nvme) crc64nvme.emplace(DigestKind::kCrc64Nvme);
    if (expect.who.payload == Payload::kSigned || signed_chunks())
      sha256.emplace(DigestKind::kSha256);
    previous = expect.who.seed_signature;
  }
  bool signed_chunks() const {
    return expect.who.payload == Payload::kStreaming ||
           expect.who.payload == Payload::kStreamingTrailer;
  }
  bool has_others() const { return sha256 || checksum || crc64nvme; }
  void update_others(const Blob& piece, const std::vector<AwsChunkedDecoder::ChunkEnd>& ends) {
    if (checksum) checksum->update(piece.view());
    if (crc64nvme) crc64nvme->update(piece.view());
    if (!sha256) return;
    size_t at = 0;
    for (const auto& end : ends) {
      if (!signed_chunks()) break;
      sha256->update(piece.view().substr(at, end.at - at));
      at = end.at;
      std::string to_sign = "AWS4-HMAC-SHA256-PAYLOAD\n" + expect.who.date + "\n" +
                            expect.who.scope + "\n" + previous + "\n" +
                            std::string(sigv4::kEmptySha256) + "\n" + hex_encode(sha256->finish());
      previous = sigv4::hmac_hex(expect.who.signing_key, to_sign);
      if (!sigv4::equal(previous, end.signature)) bad_signature = true;
    }
    sha256->update(piece.view().substr(at));
  }

  const Expected expect;
  LaneDigest md5{md5_lanes()};
  std::optional<LaneDigest> sha256_in_lanes;  // in place of sha256
  std::optional<Digest> sha256, checksum, crc64nvme;
  std::string previous;        // signature of the chunk before
  bool bad_signature = false;  // read after the jobs are done
  int jobs = 0;                // on the pool now; loop thread only
  Event idle;
};

class SignedBody : public BodySource {
 public:
  // `hashing`: null for a body that is hashed by itself.
  SignedBody(HttpBody& body, Expected expected, Pool& cpu, HashQueues* hashing)
      : body_(body),
        hashes_(std::make_shared<BodyHashes>(std::move(expected))),
        cpu_(cpu),
        hashing_(hashing) {
    const int64_t bytes = hashes_->expect.bytes;
    if (hashing && (bytes < 0 || bytes >= kLanesFromBytes)) upload_.emplace(hashing->md5);
    const Authenticated& who = hashes_->expect.who;
    const bool uses_lanes = upload_ || (hashing && std::cmp_less_equal(bytes, kInlineHashBytesMax));
    if (uses_lanes && hashing->uses_sha256 && who.payload == Payload::kSigned) {
      if (upload_) sha256_upload_.emplace(hashing->sha256);
      hashes_->sha256.reset();
      hashes_->sha256_in_lanes.emplace(sha256_lanes());
    }
    if (who.payload != Payload::kUnsigned && who.payload != Payload::kSigned) {
      decoder_ = std::make_unique<AwsChunkedDecoder>(hashes_->signed_chunks());
    }
  }

  int64_t declared_bytes() const override { return hashes_->expect.bytes; }

  void limit_read_ahead(bool on) override { body_.limit_read_ahead(on); }

  Task<Result<Blob>> next(size_t max_bytes) override {
    std::vector<AwsChunkedDecoder::ChunkEnd> ends;
    // Not `a ? co_await b : co_await c`: GCC 12 destroys the result twice.
    Result<Blob> piece = Blob();
    if (decoder_) {
      piece = co_await next_decoded(max_bytes, ends);
    } else {
      piece = co_await next_plain(max_bytes);
    }
    if (!piece) co_return piece;
    received_ += piece->size();
    MemoryLease lease = take_lease();  // the hashes may be the last to use the piece
    lease.shrink(piece->size());
    *piece = leased(std::move(*piece), std::move(lease));
    int64_t declared = hashes_->expect.bytes;
    if (declared >= 0 && received_ > static_cast<uint64_t>(declared)) {
      co_return s3_error(S3Code::kIncompleteBody);
    }
    if (!piece->empty() || !ends.empty()) co_await hash(*piece, std::move(ends));
    co_return piece;
  }

  Task<Result<BodyDigests>> finish() override {
    co_await hashes_idle();
    BodyHashes& h = *hashes_;
    if (decoder_ && !decoder_->done()) {
      co_return s3_error(S3Code::kIncompleteBody);
    }
    if (h.expect.bytes >= 0 && received_ != static_cast<uint64_t>(h.expect.bytes)) {
      co_return s3_error(
          S3Code::kIncompleteBody,
          "You did not provide the number of bytes specified by the Content-Length HTTP header");
    }
    if (h.bad_signature) co_return bad_signature();
    if (h.expect.who.payload == Payload::kSigned &&
        hex_encode(h.sha256 ? h.sha256->finish() : h.sha256_in_lanes->finish()) !=
            h.expect.who.payload_sha256) {
      co_return invalid_body(
          "The provided 'x-amz-content-sha256' header does not match what was computed.",
          S3Code::kXAmzContentSHA256Mismatch);
    }
    std::string checksum = h.expect.sent.value;
    if (decoder_) {
      CO_TRY(checksum, read_trailers());
    }
    BodyDigests digests;
    digests.md5 = h.md5.finish();
    digests.etag = hex_encode(digests.md5);
    if (!h.expect.md5.empty() && h.expect.md5 != digests.md5) {
      co_return s3_error(S3Code::kBadDigest,
                         "The Content-MD5 you specified did not match what we received.");
    }
    if (h.checksum) {
      const std::string algorithm(h.expect.compute->name);
      digests.checksum = {algorithm, base64_encode(h.checksum->finish()), true};
      if (!checksum.empty() && checksum != digests.checksum.value) {
        co_return s3_error(
            S3Code::kBadDigest,
            "The " + algorithm + " you specified did not match the calculated checksum.");
      }
    }
    if (h.crc64nvme) digests.crc64nvme = base64_encode(h.crc64nvme->finish());
    co_return digests;
  }

 private:
  static std::unexpected<Error> bad_signature() {
    return s3_error(
        S3Code::kSignatureDoesNotMatch,
        "The request signature we calculated does not match the signature you provided.");
  }

  // Exactly `max_bytes` but at the end: blocks are stored as they come from here.
  Task<Result<Blob>> next_plain(size_t max_bytes) {
    CO_TRY(Blob first, co_await body_.next(max_bytes));
    int64_t left = hashes_->expect.bytes - static_cast<int64_t>(received_) -
                   static_cast<int64_t>(first.size());
    if (first.empty() || first.size() == max_bytes || (hashes_->expect.bytes >= 0 && left <= 0))
      co_return first;
    std::string whole;
    whole.reserve(hashes_->expect.bytes >= 0
                      ? std::min<size_t>(max_bytes, first.size() + static_cast<size_t>(
                                                                       std::max<int64_t>(left, 0)))
                      : max_bytes);
    whole.append(first.view());
    while (whole.size() < max_bytes) {
      CO_TRY(Blob more, co_await body_.next(max_bytes - whole.size()));
      if (more.empty()) break;
      whole.append(more.view());
    }
    co_return Blob::own(std::move(whole));
  }

  Task<Result<Blob>> next_decoded(size_t max_bytes,
                                  std::vector<AwsChunkedDecoder::ChunkEnd>& ends) {
    std::string whole;
    int64_t left = hashes_->expect.bytes < 0
                       ? static_cast<int64_t>(max_bytes)
                       : hashes_->expect.bytes - static_cast<int64_t>(received_);
    whole.reserve(std::min<size_t>(max_bytes, static_cast<size_t>(std::max<int64_t>(left, 0))));
    while (whole.size() < max_bytes) {
      // Framing comes on top of the data, so a read may give a little less data than asked for,
      // never more.
      CO_TRY(Blob raw, co_await body_.next(max_bytes - whole.size()));
      if (raw.empty()) break;
      CO_TRY_STATUS(decoder_->feed(raw.view(), whole, ends));
    }
    co_return Blob::own(std::move(whole));
  }

  Task<void> hashes_idle() {
    while (hashes_->jobs > 0) {
      hashes_->idle.reset();
      co_await hashes_->idle.wait();
    }
  }

  Task<void> hash(Blob piece, std::vector<AwsChunkedDecoder::ChunkEnd> ends) {
    co_await hashes_idle();  // of the piece before
    BodyHashes& h = *hashes_;
    if (piece.size() <= kInlineHashBytesMax && ends.size() <= kInlineChunksMax) {
      h.update_others(piece, ends);
      if (hashing_) co_await hash_in_cohort(piece.view());
      if (!hashing_) h.md5.update(piece.view());
      co_return;
    }
    auto done = [shared = hashes_] {
      if (--shared->jobs == 0) shared->idle.set();
    };
    ++h.jobs;
    if (upload_) upload_->submit(h.md5, piece, done);
    if (!upload_)
      cpu_.submit([shared = hashes_, piece] { shared->md5.update(piece.view()); }, done);
    if (sha256_upload_) {
      ++h.jobs;
      sha256_upload_->submit(*h.sha256_in_lanes, piece, done);
    }
    if (!h.has_others()) co_return;
    ++h.jobs;
    cpu_.submit(
        [shared = hashes_, piece, ends = std::move(ends)] { shared->update_others(piece, ends); },
        done);
  }

  // The first request to continue hashes the pieces of all, side by side.
  Task<void> hash_in_cohort(std::string_view piece) {
    hashing_->md5.defer(hashes_->md5, piece);
    if (auto& sha256 = hashes_->sha256_in_lanes) hashing_->sha256.defer(*sha256, piece);
    co_await next_stage();
    hashing_->md5.hash_deferred();
    hashing_->sha256.hash_deferred();
  }

  // The checksum that came in the trailer, if one was announced.
  Result<std::string> read_trailers() {
    BodyHashes& h = *hashes_;
    const SentChecksum& sent = h.expect.sent;
    const bool announced = sent.algorithm && sent.value.empty();
    std::string checksum = sent.value, text, signature;
    bool unannounced = false;  // nothing was computed that it could be compared with
    for (const auto& [name, value] : decoder_->trailers()) {
      if (name == "x-amz-trailer-signature") {
        signature = value;
        continue;
      }
      text.append(name).append(":").append(value).append("\n");
      if (announced && name == sent.algorithm->header)
        checksum = value;
      else
        unannounced = true;
    }
    if (h.expect.who.payload == Payload::kStreamingTrailer) {
      std::string to_sign = "AWS4-HMAC-SHA256-TRAILER\n" + h.expect.who.date + "\n" +
                            h.expect.who.scope + "\n" + h.previous + "\n" + sigv4::sha256_hex(text);
      if (!sigv4::equal(sigv4::hmac_hex(h.expect.who.signing_key, to_sign), signature))
        return bad_signature();
    }
    if (unannounced)
      return s3_error(S3Code::kMalformedTrailerError,
                      "The request contains a trailer that is not declared in x-amz-trailer");
    if (announced && checksum.empty()) {
      return s3_error(S3Code::kMalformedTrailerError,
                      "The trailer declared in x-amz-trailer is missing");
    }
    if (announced && !base64_decode(checksum, sent.algorithm->bytes)) {
      return invalid_body("Value for " + std::string(sent.algorithm->header) +
                          " trailing header is invalid.");
    }
    return checksum;
  }

  HttpBody& body_;
  std::shared_ptr<BodyHashes> hashes_;
  Pool& cpu_;
  HashQueues* hashing_;
  std::optional<HashQueue::Upload> upload_, sha256_upload_;
  std::unique_ptr<AwsChunkedDecoder> decoder_;
  uint64_t received_ = 0;
};

Result<int64_t> parse_length(std::string_view text) {
  int64_t value = 0;
  if (text.empty() || text.size() > 18) return s3_error(S3Code::kInvalidArgument);
  for (char c : text) {
    if (c < '0' || c > '9') return s3_error(S3Code::kInvalidArgument);
    value = value * 10 + (c - '0');
  }
  return value;
}

Status read_checksum(const HttpRequest& request, Expected& expected) {
  TRY(expected.sent, read_body_checksum(request));
  auto announced = request.header("x-amz-sdk-checksum-algorithm");
  if (!announced) return {};
  TRY(const ChecksumAlgorithm* algorithm, read_checksum_algorithm(*announced));
  if (!expected.sent.algorithm) {
    return invalid_body(
        "x-amz-sdk-checksum-algorithm specified, but no corresponding x-amz-checksum-* or "
        "x-amz-trailer headers were found.");
  }
  if (algorithm != expected.sent.algorithm)
    return invalid_body("Value for x-amz-sdk-checksum-algorithm header is invalid.");
  return {};
}

Result<Expected> read_expected(const HttpRequest& request, const Authenticated& who) {
  Expected expected;
  expected.who = who;
  bool framed = who.payload != Payload::kUnsigned && who.payload != Payload::kSigned;
  if (framed) {
    auto decoded = request.header("x-amz-decoded-content-length");
    if (!decoded)
      return invalid_body("You must provide the Content-Length HTTP header.",
                          S3Code::kMissingContentLength);
    TRY(expected.bytes, parse_length(*decoded));
  } else {
    if (request.content_length < 0 && !request.chunked) {
      return invalid_body("You must provide the Content-Length HTTP header.",
                          S3Code::kMissingContentLength);
    }
    expected.bytes = request.content_length;
  }
  if (auto md5 = request.header("content-md5")) {
    auto raw = base64_decode(*md5, 16);
    if (!raw)
      return invalid_body("The Content-MD5 you specified was invalid.", S3Code::kInvalidDigest);
    expected.md5 = *raw;
  }
  TRY_STATUS(read_checksum(request, expected));
  expected.compute = expected.sent.algorithm;
  bool trailers =
      who.payload == Payload::kStreamingTrailer || who.payload == Payload::kUnsignedTrailer;
  if (!trailers && expected.sent.algorithm && expected.sent.value.empty())
    return invalid_body("x-amz-trailer requires a streaming payload with a trailer");
  return expected;
}

}  // namespace

Result<std::unique_ptr<BodySource>> open_body(HttpRequest& request, const Authenticated& who,
                                              ChecksumPlan plan, HashQueues& hashing) {
  TRY(Expected expected, read_expected(request, who));
  expected.crc64nvme =
      plan.crc64nvme_too && expected.compute && expected.compute->digest != DigestKind::kCrc64Nvme;
  if (!expected.compute) expected.compute = find_checksum_algorithm(plan.algorithm);
  return std::unique_ptr<BodySource>(std::make_unique<SignedBody>(
      *request.body, std::move(expected), hashing.md5.pool(), &hashing));
}

Task<Result<std::string>> read_small_body(HttpRequest& request, Authenticated who, size_t max_bytes,
                                          Pool& cpu) {
  if (request.content_length > static_cast<int64_t>(max_bytes)) {
    co_return s3_error(S3Code::kMaxMessageLengthExceeded);
  }
  Expected expected;
  if (request.content_length < 0 && !request.chunked) {
    HttpRequest empty;  // no body at all is an empty one here
    empty.headers = request.headers;
    empty.content_length = 0;
    CO_TRY(expected, read_expected(empty, who));
  } else {
    CO_TRY(expected, read_expected(request, who));
  }
  SignedBody body(*request.body, std::move(expected), cpu, nullptr);
  std::string text;
  while (true) {
    CO_TRY(Blob piece, co_await body.next(64 * kKiB));
    if (piece.empty()) break;
    if (text.size() + piece.size() > max_bytes) {
      co_return s3_error(S3Code::kMaxMessageLengthExceeded);
    }
    text.append(piece.view());
  }
  CO_TRY(BodyDigests digests, co_await body.finish());
  co_return text;
}

}  // namespace covey
