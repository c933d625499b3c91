#include "peer/grpc/poller.h"

#include <pthread.h>

#include <chrono>

#include "base/core/check.h"

// gRPC does not install the header of these. Its own threads for timers would wake about twice a
// second for each core, also when no timer runs.
void grpc_timer_manager_set_threading(bool enabled);
void grpc_timer_manager_tick();
void grpc_timer_consume_kick();

namespace covey {
namespace {

// The timers are for connecting and keepalive, so they may be late. The loop ends calls on time.
constexpr auto kTimersIdleEvery = std::chrono::milliseconds(1000);
constexpr auto kTimersBusyEvery = std::chrono::milliseconds(20);

}  // namespace

Batch::Batch(Done done) : done_(std::move(done)) {}

Batch::~Batch() {
  take_message();
  grpc_metadata_array_destroy(&head_);
  grpc_metadata_array_destroy(&trailer_);
  grpc_slice_unref(status_text_);
}

grpc_op& Batch::add(grpc_op_type type) {
  grpc_op& op = ops_.at(count_++);
  op.op = type;
  return op;
}

void Batch::send_head(uint32_t flags) { add(GRPC_OP_SEND_INITIAL_METADATA).flags = flags; }

void Batch::send(GrpcBuffer message) {
  sent_ = std::move(message);
  add(GRPC_OP_SEND_MESSAGE).data.send_message.send_message = sent_.get();
}

void Batch::receive_head() {
  add(GRPC_OP_RECV_INITIAL_METADATA).data.recv_initial_metadata.recv_initial_metadata = &head_;
}

void Batch::receive() { add(GRPC_OP_RECV_MESSAGE).data.recv_message.recv_message = &received_; }

void Batch::end_sending() { add(GRPC_OP_SEND_CLOSE_FROM_CLIENT); }

void Batch::receive_status() {
  add(GRPC_OP_RECV_STATUS_ON_CLIENT).data.recv_status_on_client = {&trailer_, &status_,
                                                                   &status_text_, nullptr};
}

void Batch::send_status(grpc_status_code code, std::string text) {
  status_text_ = grpc_slice_from_copied_buffer(text.data(), text.size());
  add(GRPC_OP_SEND_STATUS_FROM_SERVER).data.send_status_from_server = {
      0, nullptr, code, text.empty() ? nullptr : &status_text_};
  // Without this gRPC would cancel the call when it is released.
  add(GRPC_OP_RECV_CLOSE_ON_SERVER).data.recv_close_on_server.cancelled = &cancelled_;
}

Poller::Poller() {
  prepare_grpc();
  grpc_init();
  grpc_timer_manager_set_threading(false);
  queue_ = grpc_completion_queue_create_for_next(nullptr);
  thread_ = std::thread([this] { poll(); });
}

Poller::~Poller() {
  grpc_completion_queue_shutdown(queue_);
  thread_.join();
  grpc_completion_queue_destroy(queue_);
  grpc_shutdown();
}

void Poller::start(grpc_call* call, std::unique_ptr<Batch> batch) {
  Batch* tag = batch.release();
  CHECK(grpc_call_start_batch(call, tag->ops_.data(), tag->count_, tag, nullptr) == GRPC_CALL_OK);
}

void Poller::start_here(grpc_call* call, std::unique_ptr<Batch> batch) {
  grpc_completion_queue_thread_local_cache_init(queue_);
  start(call, std::move(batch));
  void* tag = nullptr;  // of any batch that has ended on this thread meanwhile
  int ok = 0;
  if (grpc_completion_queue_thread_local_cache_flush(queue_, &tag, &ok) != 0) finish(tag, ok != 0);
}

void Poller::finish(void* tag, bool ok) {
  const std::unique_ptr<Batch> batch(static_cast<Batch*>(tag));
  batch->done_(*batch, ok);
}

void Poller::poll() {
  pthread_setname_np(pthread_self(), "peers");
  for (std::chrono::steady_clock::time_point ticked;;) {
    const auto now = std::chrono::steady_clock::now();
    if (now - ticked >= kTimersBusyEvery) {
      ticked = now;
      grpc_timer_consume_kick();
      grpc_timer_manager_tick();
    }
    const grpc_event event = grpc_completion_queue_next(
        queue_, gpr_time_from_millis(kTimersIdleEvery.count(), GPR_TIMESPAN), nullptr);
    if (event.type == GRPC_QUEUE_SHUTDOWN) return;
    if (event.type == GRPC_OP_COMPLETE) finish(event.tag, event.success != 0);
  }
}

}  // namespace covey
