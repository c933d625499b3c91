#include "remote/s3_client.h"

#include <fmt/format.h>

#include "remote/http_client.h"
#include "remote/s3_address.h"
#include "remote/s3_answer.h"
#include "remote/s3_signing.h"

namespace covey {
namespace {

constexpr size_t kErrorBodyBytesMax = 64 << 10;

// The stream of a request in pieces that the caller cuts, held to its declared length.
class MeasuredStream {
 public:
  MeasuredStream(BodyReader& reader, uint64_t bytes) : reader_(reader), left_(bytes) {}

  uint64_t left() const { return left_; }
  // Between one byte and `most`. REQUIRES: left() > 0.
  Task<Result<Blob>> some(size_t most) {
    if (rest_.empty()) {
      CO_TRY(rest_, co_await reader_.next());
      if (rest_.empty() || rest_.size() > left_)
        co_return fail(ErrorCode::kIncompleteBody, "the body does not match its declared length");
    }
    Blob piece = rest_.slice(0, most);
    rest_ = rest_.slice(piece.size());
    left_ -= piece.size();
    co_return piece;
  }
  // `most` bytes, or all that are left.
  Task<Result<std::string>> fill(size_t most) {
    std::string all;
    while (left_ > 0 && all.size() < most) {
      CO_TRY(const Blob piece, co_await some(most - all.size()));
      all += piece.view();
    }
    co_return all;
  }

 private:
  BodyReader& reader_;
  uint64_t left_;
  Blob rest_;
};

// The stream of a request as it is sent: in signed chunks, unless its hash is known.
class UploadStream final : public BodyReader {
 public:
  UploadStream(S3Call& call, RequestSigner signer)
      : reader_(std::move(call.stream)),
        stream_(*reader_, call.stream_bytes),
        signer_(std::move(signer)),
        in_chunks_(call.stream_sha256.empty()) {}

  Task<Result<Blob>> next() override {
    if (!in_chunks_) co_return co_await stream_.some(kSignedChunkBytes);
    CO_TRY(const std::string chunk, co_await stream_.fill(kSignedChunkBytes));
    std::string out;
    signer_.append_chunk(out, chunk);
    if (stream_.left() == 0) signer_.append_chunk(out, {});
    co_return Blob::own(std::move(out));
  }

 private:
  const std::unique_ptr<BodyReader> reader_;
  MeasuredStream stream_;
  RequestSigner signer_;
  const bool in_chunks_;
};

HttpOptions http_options(const S3Remote& remote) {
  HttpOptions options{.ca = remote.ca, .direct = remote.direct, .stall = remote.stall};
  if (remote.pinned) options.verify = HttpOptions::Verify::kPinned;
  options.connect_within = std::min(options.connect_within, remote.stall);
  return options;
}

Task<Result<std::string>> read_answer_body(BodyReader& body, size_t most) {
  for (std::string all;;) {
    CO_TRY(const Blob piece, co_await body.next());
    if (piece.empty()) co_return all;
    if (all.size() + piece.size() > most)
      co_return fail(
          ErrorCode::kTooLarge,
          fmt::format("the response from the remote store is larger than {} bytes", most));
    all += piece.view();
  }
}

}  // namespace

std::string_view without_quotes(std::string_view etag) {
  if (etag.size() >= 2 && etag.front() == '"' && etag.back() == '"')
    return etag.substr(1, etag.size() - 2);
  return etag;
}

S3Remote remote_of(const rows::LinkRow& link) {
  S3Remote remote{link.address(), link.access_key(), link.secret_key(),
                  link.region(),  link.ca(),         link.virtual_hosts()};
  remote.session_token = link.session_token();
  if (!remote.session_token.empty())
    remote.token_advice =
        "The credentials are temporary. If they have expired, provide a new key and session token; "
        "for a running import, use `covey import set --key KEY`";
  return remote;
}

S3Client::S3Client(Runtime runtime, S3Remote remote)
    : clock_(runtime.clock),
      remote_(std::move(remote)),
      http_(std::make_unique<HttpClient>(clock_, http_options(remote_))) {}

S3Client::~S3Client() = default;

void S3Client::interrupt() { http_->interrupt(); }

Task<Result<S3Reply>> S3Client::open(S3Call request) {
  CO_TRY(S3Address to, parse_s3_address(remote_.address));
  const bool bucket_in_path = !remote_.virtual_hosts || request.bucket.empty();
  if (!bucket_in_path) {
    CO_TRY(to, to.of_bucket(request.bucket));
  }
  // A short stream needs no chunks, and can be sent again.
  if (request.stream && request.stream_bytes <= kSignedChunkBytes) {
    MeasuredStream stream(*request.stream, request.stream_bytes);
    CO_TRY(std::string all, co_await stream.fill(kSignedChunkBytes));
    request.body = Blob::own(std::move(all));
    request.stream.reset();
    request.stream_sha256.clear();
  }
  RequestSigner signer(remote_, clock_.wall_now());
  CO_TRY(HttpCall call, signer.head(request, to.authority(), bucket_in_path));
  call.origin = (to.tls ? "https://" : "http://") + to.authority();
  std::unique_ptr<BodyReader> upload;
  if (request.stream) upload = std::make_unique<UploadStream>(request, std::move(signer));
  CO_TRY(S3Reply reply, co_await http_->open(std::move(call), std::move(upload)));
  if (reply.status / 100 == 2) co_return reply;
  // The status counts even if the words are lost.
  Result<std::string> words = co_await read_answer_body(*reply.stream, kErrorBodyBytesMax);
  if (words) reply.body = *std::move(words);
  co_return std::unexpected(error_of_answer(reply, remote_.token_advice));
}

Task<Result<S3Reply>> S3Client::call(S3Call request) {
  const size_t most = request.answer_bytes_max;
  CO_TRY(S3Reply reply, co_await open(std::move(request)));
  CO_TRY(reply.body, co_await read_answer_body(*reply.stream, most));
  reply.stream.reset();
  co_return reply;
}

}  // namespace covey
