#include "store/objects/bodies/reader_source.h"

#include <algorithm>

#include "base/core/ids.h"
#include "base/core/limits.h"
#include "store/objects/model/checksum.h"

namespace covey {

ReaderSource::ReaderSource(std::unique_ptr<BodyReader> reader, uint64_t size, std::string algorithm,
                           Pool& cpu)
    : reader_(std::move(reader)), size_(size), algorithm_(std::move(algorithm)), cpu_(cpu) {
  if (auto* known = find_checksum_algorithm(algorithm_)) checksum_.emplace(known->digest);
}

Task<Result<Blob>> ReaderSource::next(size_t max_bytes) {
  if (left_.empty()) {
    CO_TRY(left_, co_await reader_->next());
    read_ += left_.size();
    if (left_.empty() ? read_ != size_ : read_ > size_)
      co_return fail(ErrorCode::kIncompleteBody,
                     "the length of the data does not match the object size");
  }
  size_t take = std::min(max_bytes, left_.size());
  Blob piece = left_.slice(0, take);
  left_ = left_.slice(take, left_.size() - take);
  // Named first: GCC 12 destroys a closure built inside a co_await expression twice.
  auto update = [this, piece] {
    md5_.update(piece.view());
    if (checksum_) checksum_->update(piece.view());
    return true;
  };
  if (piece.size() <= kInlineBytesMax) {
    update();
  } else {
    co_await cpu_.run(std::move(update));
  }
  co_return piece;
}

Task<Result<BodyDigests>> ReaderSource::finish() {
  BodyDigests digests;
  digests.md5 = md5_.finish();
  digests.etag = hex_encode(digests.md5);
  if (checksum_) digests.checksum = {algorithm_, base64_encode(checksum_->finish()), true};
  co_return digests;
}

Task<Result<BodyDigests>> ReaderSource::read_to_end() {
  while (true) {
    CO_TRY(Blob piece, co_await next(kBlockBytes));
    if (piece.empty()) break;
  }
  co_return co_await finish();
}

}  // namespace covey
