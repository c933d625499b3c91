#include "remote/s3_client.h"

#include <fmt/format.h>

#include "remote/s3_answer.h"
#include "remote/s3_connections.h"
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
        co_return fail(ErrorCode::kIncompleteBody, "the body does not have its declared length");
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

// One request and its answer on one connection. As a reader it gives the answer's body.
class S3Exchange final : public BodyReader {
 public:
  S3Exchange(Loop& loop, S3Connections& connections, S3Address to, std::unique_ptr<S3Wire> wire,
             bool head_only)
      : loop_(loop),
        connections_(connections),
        to_(std::move(to)),
        wire_(std::move(wire)),
        answer_(head_only) {}

  // Ends when the head of the answer is there.
  Task<Status> begin(S3Call& call, RequestSigner signer, bool bucket_in_path) {
    CO_TRY(std::string head, signer.head(call, to_.authority(), bucket_in_path));
    if (call.stream) {
      CO_TRY_STATUS(co_await send_stream(call, signer, std::move(head)));
      call.stream.reset();
    } else {
      head += call.body.view();
      CO_TRY_STATUS(co_await send(std::move(head)));
    }
    while (!answer_.has_head()) {
      CO_TRY_STATUS(co_await receive());
    }
    if (!sent_all_ && reply().status / 100 == 2)
      co_return fail(ErrorCode::kUnavailable, "the other side answered before it had the body");
    co_return Status();
  }

  S3Reply& reply() { return answer_.reply; }
  bool was_answered() const { return answer_.has_begun(); }

  Task<Result<Blob>> next() override {
    while (reply().body.empty() && !answer_.is_complete()) {
      CO_TRY_STATUS(co_await receive());
    }
    co_return Blob::own(std::exchange(reply().body, {}));
  }

 private:
  Task<Status> send(std::string bytes) {
    const Result<bool> written = co_await wire_->write(bytes);
    if (!written) co_return broke(written.error());
    sent_all_ = *written;
    co_return Status();
  }

  // `out` is the head. It leaves with the first bytes of the body.
  Task<Status> send_stream(S3Call& call, RequestSigner& signer, std::string out) {
    MeasuredStream stream(*call.stream, call.stream_bytes);
    while (stream.left() > 0 && sent_all_) {
      if (call.stream_sha256.empty()) {
        CO_TRY(const std::string chunk, co_await stream.fill(kSignedChunkBytes));
        signer.append_chunk(out, chunk);
        if (stream.left() == 0) signer.append_chunk(out, {});
      } else {
        CO_TRY(const Blob piece, co_await stream.some(kSignedChunkBytes));
        out += piece.view();
      }
      CO_TRY_STATUS(co_await send(std::exchange(out, {})));
      co_await loop_.yield();  // on a fast line nothing else here ever waits
    }
    co_return Status();
  }

  Task<Status> receive() {
    const Result<std::string> bytes = co_await wire_->read();
    if (!bytes) co_return broke(bytes.error());
    if (const Status fed = answer_.feed(*bytes); !fed) co_return broke(fed.error());
    if (sent_all_ && answer_.leaves_connection_clean()) connections_.keep(to_, std::move(wire_));
    co_return Status();
  }

  tl::unexpected<Error> broke(const Error& why) {
    connections_.close_idle();
    return fail(why.code,
                fmt::format("the connection to {} failed: {}", to_.server.str(), why.message));
  }

  Loop& loop_;
  S3Connections& connections_;
  const S3Address to_;
  std::unique_ptr<S3Wire> wire_;  // null once the answer is complete and the connection is kept
  AnswerParser answer_;
  bool sent_all_ = true;
};

Task<Result<std::string>> read_answer_body(BodyReader& body, size_t most) {
  for (std::string all;;) {
    CO_TRY(const Blob piece, co_await body.next());
    if (piece.empty()) co_return all;
    if (all.size() + piece.size() > most)
      co_return fail(ErrorCode::kTooLarge,
                     fmt::format("the answer of the other side has over {} bytes", most));
    all += piece.view();
  }
}

}  // namespace

class S3Client::Inner {
 public:
  Inner(Runtime runtime, S3Remote remote)
      : runtime_(runtime), remote_(std::move(remote)), connections_(runtime.clock, remote_) {}

  Task<Result<std::unique_ptr<S3Exchange>>> begin(S3Call call) {
    CO_TRY(S3Address to, parse_s3_address(remote_.address));
    const bool bucket_in_path = !remote_.virtual_hosts || call.bucket.empty();
    if (!bucket_in_path) {
      CO_TRY(to, to.of_bucket(call.bucket));
    }
    // A short stream needs no chunks, and can be sent again.
    if (call.stream && call.stream_bytes <= kSignedChunkBytes) {
      MeasuredStream stream(*call.stream, call.stream_bytes);
      CO_TRY(std::string all, co_await stream.fill(kSignedChunkBytes));
      call.body = Blob::own(std::move(all));
      call.stream.reset();
    }
    std::unique_ptr<S3Wire> wire = connections_.take(to);
    for (bool may_repeat = wire && !call.stream;; may_repeat = false) {
      if (connections_.interrupted()) co_return fail(ErrorCode::kCancelled, "it was stopped");
      if (!wire) {
        CO_TRY(wire, co_await connections_.open(to));
      }
      auto exchange = std::make_unique<S3Exchange>(
          runtime_.loop, connections_, to, std::exchange(wire, nullptr), call.method == "HEAD");
      const RequestSigner signer(remote_, runtime_.clock.wall_now());
      const Status begun = co_await exchange->begin(call, signer, bucket_in_path);
      if (begun) co_return exchange;
      if (!may_repeat || exchange->was_answered() || !begun.is(ErrorCode::kUnavailable))
        co_return tl::unexpected(begun.error());
    }
  }

  const S3Remote& remote() const { return remote_; }
  void interrupt() { connections_.interrupt(); }

 private:
  Runtime runtime_;
  const S3Remote remote_;
  S3Connections connections_;
};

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
        "The key is temporary. If it has expired, give a new one with its session token; a running "
        "import takes it with `covey import set --key KEY`";
  return remote;
}

S3Client::S3Client(Runtime runtime, S3Remote remote)
    : inner_(std::make_unique<Inner>(runtime, std::move(remote))) {}

S3Client::~S3Client() = default;

void S3Client::interrupt() { inner_->interrupt(); }

Task<Result<S3Reply>> S3Client::open(S3Call request) {
  CO_TRY(std::unique_ptr<S3Exchange> exchange, co_await inner_->begin(std::move(request)));
  S3Reply reply;
  reply.status = exchange->reply().status;
  reply.headers = std::move(exchange->reply().headers);
  if (reply.status / 100 == 2) {
    reply.stream = std::move(exchange);
    co_return reply;
  }
  // The status counts even if the words are lost.
  Result<std::string> words = co_await read_answer_body(*exchange, kErrorBodyBytesMax);
  if (words) reply.body = *std::move(words);
  co_return tl::unexpected(error_of_answer(reply, inner_->remote().token_advice));
}

Task<Result<S3Reply>> S3Client::call(S3Call request) {
  const size_t most = request.answer_bytes_max;
  CO_TRY(S3Reply reply, co_await open(std::move(request)));
  CO_TRY(reply.body, co_await read_answer_body(*reply.stream, most));
  reply.stream.reset();
  co_return reply;
}

}  // namespace covey
