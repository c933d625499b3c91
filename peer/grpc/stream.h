// Stream: one end of a long-lived call that carries frames both ways.
#pragma once

#include <chrono>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "peer/grpc/poller.h"

namespace covey {

// Entries wait here, already encoded, until the writer is free. Concatenated encodings of a
// repeated field are one message, so a frame is made by appending. Any thread.
class FrameQueue {
 public:
  Status append(const wire::Entry& entry);
  // The next frame if the writer is free and something waits, else null. The writer is busy from
  // then on.
  GrpcBuffer begin_write();
  void end_write();
  // Nothing is taken or written from now on.
  void close();
  bool is_open();
  uint64_t sent_through();

 private:
  struct Chunk {
    std::string bytes;
    uint64_t last_id = 0;
  };
  std::mutex mutex_;
  std::deque<Chunk> chunks_;
  size_t queued_bytes_ = 0, last_frame_bytes_ = 0;
  uint64_t sent_through_ = 0;
  bool writing_ = false;
  bool closed_ = false;
};

// The batches under way keep it alive.
class Stream : public FrameStream, public std::enable_shared_from_this<Stream> {
 public:
  Stream(Loop& loop, Poller& poller, GrpcCall call)
      : loop_(loop), poller_(poller), call_(std::move(call)) {}

  Status append(const wire::Entry& entry) override { return queue_.append(entry); }
  void flush() override;
  void send_now(const wire::Entry& entry) override;
  bool is_open() override { return queue_.is_open(); }
  void close() override { cancel("the connection was closed"); }

 protected:
  // Reads frames until the call ends.
  void read();
  // The other side and this one get `why` as the call's status. Any thread.
  void cancel(const char* why);
  // These three run on any thread, one at a time. ended() is the last.
  virtual void received(std::vector<wire::Entry> entries) = 0;
  virtual void garbled() = 0;
  virtual void ended() = 0;

  Loop& loop_;
  Poller& poller_;
  GrpcCall call_;
  FrameQueue queue_;

 private:
  void take_gossip(std::vector<wire::Entry>& entries);
  void write_after(int turns);
  // Null: nothing is to be written now.
  std::unique_ptr<Batch> next_write();

  std::optional<std::chrono::steady_clock::time_point> flush_due_;  // loop thread only
};

}  // namespace covey
