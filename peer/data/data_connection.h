// DataConnection: one end of a TCP connection whose frames carry a sealed block as it is, and an
// encrypted entry (docs/internals/adr/0031-data-connections.md). Loop thread only.
#pragma once

#include <deque>

#include "base/core/limits.h"
#include "base/os/uv_socket.h"
#include "peer/data/frame_cipher.h"
#include "proto/bulk_message.h"

namespace covey {

// A data connection begins with this byte and a ticket. TLS begins with 0x16.
inline constexpr char kDataMark = 'D';
inline constexpr size_t kDataEntryBytesMax = 64 * kKiB;

class DataConnection : public std::enable_shared_from_this<DataConnection> {
 public:
  // Its writer runs in `scope`.
  DataConnection(Clock& clock, Scope& scope, SocketRef socket, FrameCipher out, FrameCipher in);

  // Queues the message. If it cannot be written, the connection is closed.
  void send(BulkMessage message);
  // Takes a message out of the queue, unless its frame has begun.
  void withdraw(uint64_t id);
  // Completes when few bytes are queued, or the connection is closed.
  Task<void> await_room() { return room_.wait(); }

  // The next message. Errors: kTimeout (no frame began in time; it may be called again), kCorrupt
  // (the frame is not what the other end sent), kUnavailable.
  Task<Result<BulkMessage>> receive(TimePoint begins_by);
  void close() { socket_->close(); }

 private:
  Task<void> write(std::shared_ptr<DataConnection> self);
  void count_taken(const BulkMessage& message);

  Clock& clock_;
  Scope& scope_;
  SocketRef socket_;
  FrameCipher out_, in_;
  std::deque<BulkMessage> queue_;
  size_t queued_bytes_ = 0;
  Event room_;
  bool writing_ = false;
};

}  // namespace covey
