// Poller: gRPC's completion queue and the one thread that polls it. Batch: what is asked of a call.
#pragma once

#include <grpc/grpc.h>

#include <array>
#include <functional>
#include <memory>
#include <string>
#include <thread>

#include "peer/grpc/grpc_common.h"

namespace covey {

// Operations that start together, with the memory that gRPC fills for them.
class Batch {
 public:
  // `done` runs once, on any thread. The batch is destroyed afterwards.
  using Done = std::function<void(Batch&, bool ok)>;
  explicit Batch(Done done);
  ~Batch();
  Batch(const Batch&) = delete;
  Batch& operator=(const Batch&) = delete;

  void send_head(uint32_t flags = 0);
  void send(GrpcBuffer message);
  void receive_head();
  void receive();
  // For the calling side.
  void end_sending();
  void receive_status();
  // For the called side.
  void send_status(grpc_status_code code, std::string text);

  // Null: no message came.
  GrpcBuffer take_message() { return GrpcBuffer(std::exchange(received_, nullptr)); }
  grpc_status_code status() const { return status_; }
  std::string status_text() const { return text_of(status_text_); }

 private:
  friend class Poller;
  grpc_op& add(grpc_op_type type);

  Done done_;
  std::array<grpc_op, 6> ops_{};
  size_t count_ = 0;
  GrpcBuffer sent_;
  grpc_byte_buffer* received_ = nullptr;
  grpc_metadata_array head_{}, trailer_{};
  grpc_status_code status_ = GRPC_STATUS_UNKNOWN;
  grpc_slice status_text_ = grpc_empty_slice();
  int cancelled_ = 0;
};

// Any thread.
class Poller {
 public:
  Poller();
  // Waits for the batches under way. REQUIRES: their calls have ended or were cancelled.
  ~Poller();
  Poller(const Poller&) = delete;
  Poller& operator=(const Poller&) = delete;

  // For gRPC's functions that take a tag. A tag is a Batch from `new`, which the poller deletes.
  grpc_completion_queue* queue() const { return queue_; }

  // Streams hand gossip over without the loop: a loop that waits for its disk is not a dead node.
  GossipReceiver on_gossip;

  void start(grpc_call* call, std::unique_ptr<Batch> batch);
  // For a batch that usually ends within this call, as a write does. Its `done` then runs here, and
  // the poller's thread sleeps on. REQUIRES: not called from a `done`.
  void start_here(grpc_call* call, std::unique_ptr<Batch> batch);

 private:
  static void finish(void* tag, bool ok);
  void poll();

  grpc_completion_queue* queue_ = nullptr;
  std::thread thread_;
};

}  // namespace covey
