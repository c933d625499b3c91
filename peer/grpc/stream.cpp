#include "peer/grpc/stream.h"

#include <algorithm>

#include "base/core/codec.h"

namespace covey {
namespace {

// A frame waits for so many turns of the loop, and takes along the entries that these add.
constexpr int kFrameTurns = 4;
// Long turns bring enough entries, or belong to background work that must not delay a frame.
constexpr auto kFrameWaitMax = std::chrono::microseconds(500);

}  // namespace

Status FrameQueue::append(const wire::Entry& entry) {
  const size_t size = entry.ByteSizeLong();
  std::lock_guard lock(mutex_);
  if (closed_) return fail(ErrorCode::kUnavailable, "the connection to the peer was closed");
  if (queued_bytes_ + size > kStreamQueueBytesMax)
    return fail(ErrorCode::kOverloaded, "the send queue for this peer is full");
  if (chunks_.empty() || chunks_.back().bytes.size() + size > kStreamFrameBytes)
    chunks_.emplace_back().bytes.reserve(last_frame_bytes_);  // growing would copy it several times
  Chunk& chunk = chunks_.back();
  const size_t before = chunk.bytes.size();
  Writer writer(chunk.bytes);
  writer.u8(0x0A);  // field 1, length-delimited: Frame.entries
  writer.varint(size);
  entry.AppendToString(&chunk.bytes);
  queued_bytes_ += chunk.bytes.size() - before;
  if (entry.id() > chunk.last_id) chunk.last_id = entry.id();
  return {};
}

GrpcBuffer FrameQueue::begin_write() {
  std::unique_lock lock(mutex_);
  if (writing_ || closed_ || chunks_.empty()) return nullptr;
  Chunk chunk = std::move(chunks_.front());
  chunks_.pop_front();
  queued_bytes_ -= chunk.bytes.size();
  last_frame_bytes_ = std::min<size_t>(chunk.bytes.size(), kStreamFrameBytes);
  if (chunk.last_id > sent_through_) sent_through_ = chunk.last_id;
  writing_ = true;
  lock.unlock();
  return buffer_of(Blob::own(std::move(chunk.bytes)));
}

void FrameQueue::end_write() {
  std::lock_guard lock(mutex_);
  writing_ = false;
}

void FrameQueue::close() {
  std::lock_guard lock(mutex_);
  closed_ = true;
}

bool FrameQueue::is_open() {
  std::lock_guard lock(mutex_);
  return !closed_;
}

uint64_t FrameQueue::sent_through() {
  std::lock_guard lock(mutex_);
  return sent_through_;
}

void Stream::flush() {
  if (flush_due_) return;
  flush_due_ = std::chrono::steady_clock::now() + kFrameWaitMax;
  write_after(kFrameTurns);
}

void Stream::write_after(int turns) {
  loop_.post([this, self = shared_from_this(), turns] {
    if (turns > 1 && std::chrono::steady_clock::now() < *flush_due_) return write_after(turns - 1);
    flush_due_.reset();
    if (auto batch = next_write()) poller_.start_here(call_.get(), std::move(batch));
  });
}

std::unique_ptr<Batch> Stream::next_write() {
  GrpcBuffer frame = queue_.begin_write();
  if (!frame) return nullptr;
  auto batch = std::make_unique<Batch>([this, self = shared_from_this()](Batch&, bool ok) {
    if (!ok) queue_.close();  // the read fails, too
    queue_.end_write();
    if (auto next = next_write()) poller_.start(call_.get(), std::move(next));
  });
  batch->send(std::move(frame));
  return batch;
}

void Stream::send_now(const wire::Entry& entry) {
  (void)queue_.append(entry);
  if (auto batch = next_write()) poller_.start(call_.get(), std::move(batch));
}

void Stream::take_gossip(std::vector<wire::Entry>& entries) {
  std::erase_if(entries, [this](const wire::Entry& entry) {
    if (entry.service() != kGossipService) return false;
    if (poller_.on_gossip) poller_.on_gossip(entry.head());
    return true;
  });
}

void Stream::read() {
  auto batch = std::make_unique<Batch>([this, self = shared_from_this()](Batch& done, bool) {
    if (const GrpcBuffer frame = done.take_message()) {
      if (auto entries = decode_frame(*frame)) {
        take_gossip(*entries);
        received(std::move(*entries));
        return read();
      }
      garbled();
    }
    queue_.close();
    ended();
  });
  batch->receive();
  poller_.start(call_.get(), std::move(batch));
}

void Stream::cancel(const char* why) {
  queue_.close();
  grpc_call_cancel_with_status(call_.get(), GRPC_STATUS_UNAVAILABLE, why, nullptr);
}

}  // namespace covey
