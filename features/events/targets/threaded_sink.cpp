#include "features/events/targets/threaded_sink.h"

#include <openssl/crypto.h>
#include <pthread.h>

#include <algorithm>
#include <condition_variable>
#include <coroutine>
#include <csignal>
#include <mutex>

#include "base/core/check.h"
#include "base/os/uv_loop.h"
#include "features/events/targets/courier.h"

namespace covey {
namespace {

// Shorter than the time after which firewalls forget a connection without telling either end.
constexpr std::chrono::seconds kLaneIdleMax{60};
// How long the destructor lets the threads say goodbye to their servers.
constexpr int64_t kGoodbyeMs = 50;
constexpr size_t kPipelinedMax = 256;
// A webhook gets as many requests in one send as it answers in kTurnUs. That spares a fast one the
// switches between threads, and spreads the events of a slow one over all connections.
constexpr int64_t kTurnUs = 50'000, kRequestsMax = 32;

// A thread that was left behind may still use OpenSSL while the process exits, so OpenSSL must not
// free its state then. The option takes effect only in the library's first initialization.
[[gnu::constructor]] void disable_openssl_cleanup() {
  (void)OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);
}

// One call of send(). The loop and the thread share it, since either may leave first.
struct LaneJob {
  std::vector<rows::Event> events;
  std::atomic<bool> ended = false;  // set under the lane's mutex, with the next two
  std::vector<SendOutcome> outcomes;
  int64_t took_us = 0;
  Loop* loop = nullptr;
  std::coroutine_handle<> waiter;

  void end(std::vector<SendOutcome> with, int64_t after_us) {
    if (ended.exchange(true)) return;
    outcomes = std::move(with);
    took_us = after_us;
    loop->post([resumed = waiter] { resumed.resume(); });
  }
};

// One thread, which keeps its lane alive.
class SinkLane : public std::enable_shared_from_this<SinkLane> {
 public:
  SinkLane(rows::TargetRow target, std::string region)
      : target_(std::move(target)), region_(std::move(region)) {}

  bool is_free() {
    const std::lock_guard lock(mutex_);
    return !job_;
  }

  // REQUIRES: is_free().
  void begin(std::shared_ptr<LaneJob> job) {
    std::unique_lock lock(mutex_);
    job_ = std::move(job);
    if (!serving_ && !start_thread()) {
      end_as_away("this node cannot start a thread");
      job_ = nullptr;
    }
    lock.unlock();
    changed_.notify_all();
  }

  // Ends the send at once. The lane stays taken until its thread comes back.
  void abandon(const char* why) {
    const std::lock_guard lock(mutex_);
    if (job_) end_as_away(why);
  }

  void close() {
    const std::lock_guard lock(mutex_);
    closed_ = true;
    changed_.notify_all();
  }

  void wait_closed(const SendDeadline& deadline) {
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, std::chrono::milliseconds(deadline.left_ms()),
                      [this] { return threads_ == 0; });
  }

 private:
  void end_as_away(const char* why) {
    job_->end(std::vector(job_->events.size(), SendOutcome{SendOutcome::Kind::kAway, why}), 0);
  }

  bool start_thread() {
    using Owner = std::shared_ptr<SinkLane>;
    const auto main = [](void* given) -> void* {
      const std::unique_ptr<Owner> lane(static_cast<Owner*>(given));
      (*lane)->serve();
      return nullptr;
    };
    auto* owner = new Owner(shared_from_this());
    pthread_t thread;
    if (pthread_create(&thread, nullptr, main, owner) != 0) {
      delete owner;
      return false;
    }
    pthread_detach(thread);
    ++threads_;
    return serving_ = true;
  }

  void serve() {
    pthread_setname_np(pthread_self(), "events");
    // OpenSSL writes without MSG_NOSIGNAL. The threads of the libraries inherit the mask.
    sigset_t blocked;
    sigemptyset(&blocked);
    sigaddset(&blocked, SIGPIPE);
    pthread_sigmask(SIG_BLOCK, &blocked, nullptr);

    auto courier = std::make_unique<Courier>(target_, region_);
    std::unique_lock lock(mutex_);
    while (changed_.wait_for(lock, kLaneIdleMax, [this] { return job_ || closed_; }) && job_) {
      const std::shared_ptr<LaneJob> job = job_;
      lock.unlock();
      const SendDeadline watch(0);
      std::vector<SendOutcome> outcomes = courier->deliver(job->events, job->ended);
      lock.lock();
      job_ = nullptr;
      job->end(std::move(outcomes), watch.spent_us());
    }
    serving_ = false;
    lock.unlock();
    courier.reset();
    lock.lock();
    --threads_;
    changed_.notify_all();
  }

  const rows::TargetRow target_;
  const std::string region_;
  std::mutex mutex_;  // guards the rest
  std::condition_variable changed_;
  std::shared_ptr<LaneJob> job_;
  bool serving_ = false;  // a thread will take job_
  int threads_ = 0;       // also counts one that only closes its connection
  bool closed_ = false;
};

struct LaneAwaiter {
  SinkLane& lane;
  const std::shared_ptr<LaneJob>& job;
  bool await_ready() noexcept { return false; }
  void await_suspend(std::coroutine_handle<> waiter) {
    job->waiter = waiter;
    lane.begin(job);
  }
  void await_resume() noexcept {}
};

class ThreadedSink final : public EventSink {
 public:
  ThreadedSink(rows::TargetRow target, std::string region)
      : target_(std::move(target)), region_(std::move(region)) {}

  ~ThreadedSink() override {
    const SendDeadline deadline(kGoodbyeMs);
    for (const auto& lane : lanes_) lane->close();
    for (const auto& lane : lanes_) lane->wait_closed(deadline);
  }

  size_t batch_max() const override {
    if (target_.kind() != rows::TargetRow::WEBHOOK) return kPipelinedMax;
    return std::min(records() * requests_, kPipelinedMax);
  }
  size_t sends_max() const override { return std::max(1u, target_.connections()); }

  Task<std::vector<SendOutcome>> send(std::vector<rows::Event> events) override {
    SinkLane* lane = interrupted_ || events.empty() ? nullptr : free_lane();
    if (!lane) {
      const SendOutcome away{SendOutcome::Kind::kAway, interrupted_ ? kInterrupted : kStuck};
      co_return std::vector(events.size(), away);
    }
    UvLoop* loop = UvLoop::current();
    CHECK(loop != nullptr);
    const auto job = std::make_shared<LaneJob>();
    job->events = std::move(events);
    job->loop = loop;
    const std::chrono::milliseconds most((kCourierEndsWithin + 1) * target_.timeout_ms());
    const TimerId watchdog = loop->schedule(loop->after(most), [lane] { lane->abandon(kStuck); });
    LaneAwaiter awaiter{*lane, job};
    co_await awaiter;
    loop->cancel(watchdog);
    adapt_to(*job);
    co_return std::move(job->outcomes);
  }

  void interrupt() override {
    interrupted_ = true;
    for (const auto& lane : lanes_) lane->abandon(kInterrupted);
  }

 private:
  static constexpr const char* kInterrupted = "delivery to the target was interrupted";
  static constexpr const char* kStuck =
      "no response: the DNS lookup or connection attempt has not completed";

  size_t records() const { return std::max(1u, target_.batch()); }

  // The first that is free, so that little traffic needs one connection.
  SinkLane* free_lane() {
    for (const auto& lane : lanes_)
      if (lane->is_free()) return lane.get();
    if (lanes_.size() == sends_max()) return nullptr;
    return lanes_.emplace_back(std::make_shared<SinkLane>(target_, region_)).get();
  }

  void adapt_to(const LaneJob& job) {
    const auto requests = int64_t((job.events.size() + records() - 1) / records());
    const bool away = job.outcomes.back().kind == SendOutcome::Kind::kAway;
    const int64_t fit = away ? 1 : kTurnUs * requests / (job.took_us + 1);
    requests_ = size_t(std::clamp<int64_t>(fit, 1, kRequestsMax));
  }

  const rows::TargetRow target_;
  const std::string region_;
  std::vector<std::shared_ptr<SinkLane>> lanes_;
  size_t requests_ = 1;
  bool interrupted_ = false;
};

}  // namespace

std::unique_ptr<EventSink> make_threaded_sink(rows::TargetRow target, std::string region) {
  return std::make_unique<ThreadedSink>(std::move(target), std::move(region));
}

}  // namespace covey
