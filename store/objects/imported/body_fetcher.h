// BodyFetcher: brings one far body here. It stores the bytes under a fresh name, as a PUT does, and
// then gives them to the version, if that is still far. So it never undoes what a client has done.
// A multipart object comes part by part, and goes on after a break (linked/transfers.h).
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/async/runtime.h"
#include "store/objects/heads/heads.h"
#include "store/objects/imported/old_store.h"
#include "store/objects/linked/transfers.h"

namespace covey {

// What is done to each stream from the old store: it may be slowed down, or watched. May be empty.
using StreamFilter = std::function<std::unique_ptr<BodyReader>(std::unique_ptr<BodyReader>)>;

enum class Fetched : uint8_t {
  kGood,      // the body fits its ETag or its checksum, or there is nothing to compare it with
  kUnproven,  // it does not fit, but the old store has given the same bytes twice
};

class BodyFetcher {
 public:
  // Everything outlives it.
  BodyFetcher(Runtime runtime, Heads& heads, BodyWriter& bodies, Transfers& transfers)
      : runtime_(runtime), heads_(heads), bodies_(bodies), transfers_(transfers) {}

  struct Order {
    OpenBucket at;
    std::string key;
    rows::HeadRow far;
    std::shared_ptr<OldStore> old;
    StreamFilter filter;
    bool keep_unproven = true;  // false: such a body stays far
  };
  // Errors: kNoSuchVersion (the version is not far any more), kBadDigest (the old store gives other
  // bytes each time), kPreconditionFailed (the body is unproven, and was not kept), and those of
  // OldStore and ObjectStore.
  Task<Result<Fetched>> fetch(Order order);

 private:
  Task<Result<std::unique_ptr<BodyReader>>> stream(const Order& order, Piece piece);
  Task<Result<Fetched>> fetch_whole(Order& order);
  Task<Result<Fetched>> fetch_pieces(Order& order, std::vector<uint64_t> sizes);
  // The MD5 of the piece, in hexadecimal.
  Task<Result<std::string>> read_again(const Order& order, Piece piece);
  Task<Result<std::string>> put_piece(Order& order, UploadId id, uint32_t number, Piece piece);
  TimePoint deadline() const;

  Runtime runtime_;
  Heads& heads_;
  BodyWriter& bodies_;
  Transfers& transfers_;
};

// The sizes of a far version's parts. Empty: it has none, or the old store does not tell.
Task<Result<std::vector<uint64_t>>> far_part_sizes(OldStore& old, OldName name,
                                                   const rows::HeadRow& far);

}  // namespace covey
