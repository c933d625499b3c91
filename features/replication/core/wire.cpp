#include "features/replication/core/wire.h"

#include "base/core/codec.h"
#include "proto/field_count.h"

namespace covey {
namespace {

// Enough for the 10,000 parts of an object, with their checksums.
constexpr size_t kCallFieldsMax = 200'000;

class RequestReader final : public BodyReader {
 public:
  RequestReader(std::string call, std::unique_ptr<BodyReader> piece)
      : call_(Blob::own(std::move(call))), piece_(std::move(piece)) {}
  Task<Result<Blob>> next() override {
    if (!call_.empty() || !piece_) co_return std::exchange(call_, Blob());
    co_return co_await piece_->next();
  }

 private:
  Blob call_;
  std::unique_ptr<BodyReader> piece_;
};

std::unexpected<Error> not_a_call() {
  return fail(ErrorCode::kInvalid, "The request body is not a valid replication request.");
}

}  // namespace

LinkRequest link_request(const rows::LinkCall& call, std::unique_ptr<BodyReader> piece,
                         uint64_t piece_bytes) {
  std::string bytes;
  Writer(bytes).u32(static_cast<uint32_t>(call.ByteSizeLong()));
  call.AppendToString(&bytes);
  const uint64_t all = bytes.size() + piece_bytes;
  return {std::make_unique<RequestReader>(std::move(bytes), std::move(piece)), all};
}

Task<Result<std::string>> ReceivedRequest::read(size_t bytes) {
  std::string all;
  while (all.size() < bytes) {
    CO_TRY(Blob piece, co_await body_.next(std::min(bytes - all.size(), kBlockBytes)));
    if (piece.empty()) co_return not_a_call();
    all.append(piece.view());
  }
  call_bytes_ += static_cast<int64_t>(bytes);
  co_return all;
}

Task<Result<rows::LinkCall>> ReceivedRequest::read_call() {
  CO_TRY(std::string length, co_await read(sizeof(uint32_t)));
  const size_t bytes = Reader(length).u32();
  if (bytes > kLinkCallBytesMax) co_return not_a_call();
  co_await room_.acquire(bytes);
  held_ = bytes;
  CO_TRY(std::string encoded, co_await read(bytes));
  size_t fields = kCallFieldsMax;
  if (!count_fields(encoded, *rows::LinkCall::descriptor(), fields)) co_return not_a_call();
  rows::LinkCall call;
  if (!call.ParseFromString(encoded) || static_cast<size_t>(call.items_size()) > kLinkItemsMax)
    co_return not_a_call();
  if (call.verb() == rows::LinkCall::PIECE) co_return call;
  CO_TRY(Blob more, co_await body_.next(1));
  if (!more.empty()) co_return not_a_call();
  CO_TRY(BodyDigests verified, co_await body_.finish());
  co_return call;
}

int64_t ReceivedRequest::declared_bytes() const {
  return body_.declared_bytes() < 0 ? -1 : body_.declared_bytes() - call_bytes_;
}

Task<Result<Blob>> ReceivedRequest::next(size_t max_bytes) {
  body_.lend(take_lease());
  Result<Blob> piece = co_await body_.next(max_bytes);
  lend(body_.take_lease());
  co_return piece;
}

Task<Result<Blob>> ItemBody::next(size_t max_bytes) {
  const size_t bytes = std::min(max_bytes, bytes_.size() - at_);
  at_ += bytes;
  co_return bytes == 0 ? Blob() : bytes_.slice(at_ - bytes, bytes);
}

}  // namespace covey
