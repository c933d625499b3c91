// PieceTransfer: sends and fetches blocks in pieces, as store/line paces them. The other node's
// side is in piece_server.h.
//
// Loop thread only.
#pragma once

#include <functional>
#include <string>

#include "base/async/runtime.h"
#include "proto/peers.h"
#include "store/block/arrivals.h"
#include "store/block/block_messages.h"
#include "store/line/lines.h"

namespace covey {

// How one block travels. The members mean what they mean in LineTransfer.
struct PieceOptions {
  Urgency urgency;
  Duration patience{0};
  std::function<bool()> is_wanted = {};
  std::function<void()> on_sent = {};
};

class PieceTransfer {
 public:
  PieceTransfer(Runtime runtime, Peers& peers, Lines& lines, Arrivals& arrivals)
      : runtime_(runtime), peers_(peers), lines_(lines), arrivals_(arrivals) {}

  // Does what a kPut does, and returns its answer. Errors: those of kPut and of Lines::run,
  // kConflict (in the background: the block is on its way there from elsewhere).
  Task<Result<std::string>> send(NodeId node, BlockMessage put, Blob payload, PieceOptions options);

  struct Fetched {
    BlockOwner owner;  // only of a whole block
    Blob bytes;
  };
  // Does what a kGet or a kFetch does. Errors: theirs, and those of Lines::run.
  Task<Result<Fetched>> fetch(NodeId node, BlockMessage ask, PieceOptions options);

 private:
  struct Sending;
  struct Fetching;
  void keep_reservation(Sending& sending);
  Task<Result<PieceTimes>> send_piece(Sending& sending, LinePiece piece, TimePoint deadline);
  Task<Result<PieceTimes>> fetch_piece(Fetching& fetching, LinePiece piece, TimePoint deadline);

  Runtime runtime_;
  Peers& peers_;
  Lines& lines_;
  Arrivals& arrivals_;
};

}  // namespace covey
