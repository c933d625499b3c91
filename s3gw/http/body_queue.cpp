#include "s3gw/http/body_queue.h"

#include <algorithm>

#include "base/core/limits.h"

namespace covey {
namespace {

constexpr size_t kAheadBytesMax = 64 * kKiB;  // received before the handler asks for it

}  // namespace

size_t BodyQueue::room() const {
  size_t most = std::max(wanted_, kAheadBytesMax);
  return most - std::min(most, bytes_);
}

void BodyQueue::push(std::string_view piece, const Blob& block) {
  const bool in_block = piece.data() >= block.data() && piece.data() < block.data() + block.size();
  // A slice keeps the whole block: copy what is small beside it.
  pieces_.push_back(
      in_block && piece.size() * 2 >= block.size()
          ? block.slice(static_cast<size_t>(piece.data() - block.data()), piece.size())
          : Blob::copy(piece));
  bytes_ += piece.size();
}

Blob BodyQueue::pop(size_t bytes_max) {
  Blob piece = std::move(pieces_.front());
  pieces_.pop_front();
  if (piece.size() > bytes_max) {
    pieces_.push_front(piece.slice(bytes_max));
    piece = piece.slice(0, bytes_max);
  }
  bytes_ -= piece.size();
  wanted_ = bytes_max - piece.size();
  return piece;
}

}  // namespace covey
