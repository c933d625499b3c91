#include "store/block/piece_transfer.h"

#include <algorithm>

#include "base/core/crc32c.h"
#include "base/core/seeded_bug.h"

namespace covey {
namespace {

constexpr size_t kBytesBeforeSize = 16 * kKiB;  // are asked for before a block's size is known
// After that, the receiver may fetch a queued block from a node with a shorter queue.
constexpr Duration kQueuedReservationMax = std::chrono::seconds(20);

LineTransfer line_transfer(const NodeId& node, LineWay way, size_t bytes, PieceOptions options) {
  return {.node = node,
          .way = way,
          .urgency = options.urgency,
          .bytes = bytes,
          .patience = options.patience,
          .piece = {},
          .is_wanted = std::move(options.is_wanted),
          .on_sent = std::move(options.on_sent)};
}

}  // namespace

struct PieceTransfer::Sending {
  LineTransfer line;
  BlockMessage message;
  Blob payload;
  std::optional<std::string> answer = {};
  bool started = false;
};

struct PieceTransfer::Fetching {
  LineTransfer line;
  BlockMessage message;
  uint32_t first = 0;  // the offset in the block
  std::string bytes = {};
  BlockOwner owner = {};
};

Task<Result<std::string>> PieceTransfer::send(NodeId node, BlockMessage put, Blob payload,
                                              PieceOptions options) {
  put.kind = BlockMessageKind::kPutPiece;
  put.transfer = runtime_.rng.next();
  put.size = static_cast<uint32_t>(payload.size());
  put.background = options.urgency.background;
  put.chunk_crcs.clear();
  Sending sending{line_transfer(node, LineWay::kOut, payload.size(), std::move(options)),
                  std::move(put), std::move(payload)};
  sending.line.piece = [this, &sending](LinePiece piece, TimePoint deadline) {
    return send_piece(sending, piece, deadline);
  };
  if (sending.message.background) keep_reservation(sending);
  const Status sent = co_await lines_.run(sending.line);
  if (sending.answer) co_return std::move(*sending.answer);
  sending.message.kind = BlockMessageKind::kDropPieces;
  peers_.tell(node, PeerService::kBlock, encode_block_message(sending.message));
  if (!sent) co_return std::unexpected<Error>(sent.error());
  co_return fail(ErrorCode::kUnavailable,
                 "the receiving node no longer has the partially transferred block");
}

// The receiver would otherwise start to fetch a block that waits here, and reject its pieces.
void PieceTransfer::keep_reservation(Sending& sending) {
  const TimePoint queued = runtime_.clock.now();
  sending.line.is_wanted = [this, &sending, queued, renewed = queued,
                            wanted = sending.line.is_wanted]() mutable {
    const TimePoint now = runtime_.clock.now();
    if (!sending.started && now - renewed >= kExpectedWithin / 2 &&
        now - queued < kQueuedReservationMax) {
      renewed = now;
      const BlockMessage notice{BlockMessageKind::kQueued, sending.message.home,
                                sending.message.id};
      peers_.tell(sending.line.node, PeerService::kBlock, encode_block_message(notice));
    }
    return !wanted || wanted();
  };
}

Task<Result<PieceTimes>> PieceTransfer::send_piece(Sending& sending, LinePiece piece,
                                                   TimePoint deadline) {
  sending.started = true;
  sending.message.offset = static_cast<uint32_t>(piece.offset);
  PeerMessage request;
  request.head = encode_block_message(sending.message);
  request.body = sending.payload.slice(piece.offset, piece.size);
  request.sealed = sending.message.sealed;
  request.express = piece.express;
  CO_TRY(const PeerMessage reply, co_await peers_.call(sending.line.node, PeerService::kBlock,
                                                       std::move(request), deadline));
  CO_TRY(PieceAnswer answer, decode_piece_answer(reply.head));
  if (answer.stored || SEEDED_BUG("block-piece-is-all")) {
    sending.answer = std::move(answer.put_answer);
    sending.line.bytes = 0;  // the node needs no more
  }
  co_return answer.times;
}

Task<Result<PieceTransfer::Fetched>> PieceTransfer::fetch(NodeId node, BlockMessage ask,
                                                          PieceOptions options) {
  ask.whole = ask.kind == BlockMessageKind::kFetch;
  const uint32_t first = ask.offset;
  const size_t bytes = ask.whole ? kBytesBeforeSize : ask.size;
  ask.kind = BlockMessageKind::kGetPiece;
  ask.background = options.urgency.background;
  if (ask.whole) {
    // The line asks this regularly. So nobody sends a block that only waits for its turn here.
    options.is_wanted = [this, key = BlockKey{ask.home, ask.id}, wanted = options.is_wanted] {
      arrivals_.fetch_goes_on(key);
      return !wanted || wanted();
    };
  }
  Fetching fetching{line_transfer(node, LineWay::kIn, bytes, std::move(options)), std::move(ask),
                    first};
  fetching.line.piece = [this, &fetching](LinePiece piece, TimePoint deadline) {
    return fetch_piece(fetching, piece, deadline);
  };
  CO_TRY_STATUS(co_await lines_.run(fetching.line));
  Fetched fetched{std::move(fetching.owner), Blob::own(std::move(fetching.bytes))};
  co_return fetched;
}

Task<Result<PieceTimes>> PieceTransfer::fetch_piece(Fetching& fetching, LinePiece piece,
                                                    TimePoint deadline) {
  const size_t offset = piece.offset, size = piece.size, at = fetching.first + offset;
  fetching.message.offset = static_cast<uint32_t>(at);
  fetching.message.size = static_cast<uint32_t>(size);
  PeerMessage request;
  request.head = encode_block_message(fetching.message);
  request.body_back = true;
  request.sealed = fetching.message.sealed;
  request.express = piece.express;
  CO_TRY(const PeerMessage reply, co_await peers_.call(fetching.line.node, PeerService::kBlock,
                                                       std::move(request), deadline));
  CO_TRY(PieceAnswer answer, decode_piece_answer(reply.head));
  if (fetching.message.whole) fetching.line.bytes = answer.block_bytes;
  const size_t total = fetching.line.bytes;
  if (fetching.first + total > answer.block_bytes)
    co_return fail(ErrorCode::kInvalid, "read beyond the end of the block");
  if (reply.body.size() != std::min(size, total - std::min(total, offset)) ||
      crc32c(reply.body.view()) != answer.crc)
    co_return fail(ErrorCode::kUnavailable, "a block was corrupted in transit");
  if (at == 0) fetching.owner = std::move(answer.owner);
  fetching.bytes.resize(total);
  if (offset < total) fetching.bytes.replace(offset, reply.body.size(), reply.body.view());
  co_return answer.times;
}

}  // namespace covey
