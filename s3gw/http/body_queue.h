// BodyQueue: the bytes of a request's body that have arrived and that the handler has not taken
// yet.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <string_view>

#include "base/core/blob.h"

namespace covey {

class BodyQueue {
 public:
  bool empty() const { return pieces_.empty(); }
  void clear() { pieces_.clear(), bytes_ = 0; }
  // For bytes that are not here yet.
  size_t room() const;
  // The handler has room for so much.
  void make_room(size_t bytes) { wanted_ = bytes; }
  // `block`: the buffer that `piece` may be a part of; may be empty.
  void push(std::string_view piece, const Blob& block);
  // Up to `bytes_max` of the first piece. REQUIRES: !empty().
  Blob pop(size_t bytes_max);

 private:
  std::deque<Blob> pieces_;
  size_t bytes_ = 0, wanted_ = 0;
};

}  // namespace covey
