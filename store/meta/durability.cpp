#include "store/meta/durability.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/core/check.h"
#include "base/core/log.h"

namespace covey {

Durability::Durability(Loop& loop, std::function<void()> on_wait,
                       std::function<void(const Error&)> on_failure)
    : loop_(loop), on_wait_(std::move(on_wait)), on_failure_(std::move(on_failure)) {}

Durability::~Durability() {
  CHECK(waiters_.empty());
  *alive_ = false;
}

struct Durability::Awaiter {
  Durability& durable;
  KvVersion version;
  bool await_ready() noexcept { return durable.version_ >= version || durable.failed(); }
  void await_suspend(std::coroutine_handle<> h) {
    // Nearly always at the end.
    auto at = durable.waiters_.end();
    while (at != durable.waiters_.begin() && std::prev(at)->version > version) --at;
    durable.waiters_.insert(at, Waiter{version, h});
  }
  void await_resume() noexcept {}
};

Task<Status> Durability::wait(KvVersion version) {
  if (version > std::max(wanted_, version_)) wanted_ = version, on_wait_();
  Awaiter awaiter{*this, version};
  co_await awaiter;
  if (version_ >= version) co_return Status();
  co_return error();
}

void Durability::wake_later() {
  if (wake_posted_ || waiters_.empty()) return;
  wake_posted_ = true;
  std::shared_ptr<bool> alive = alive_;
  loop_.post([this, alive] {
    if (!*alive) return;
    wake_posted_ = false;
    wake();
  });
}

void Durability::wake() {
  std::shared_ptr<bool> alive = alive_;  // the last one to be resumed may destroy the store
  while (*alive && !waiters_.empty() && (waiters_.front().version <= version_ || failed())) {
    std::coroutine_handle<> handle = waiters_.front().handle;
    waiters_.pop_front();
    handle.resume();
  }
}

void Durability::stop(const Error& error) {
  if (failed()) return;
  error_ = Error{ErrorCode::kIo, "the metadata disk failed: " + error.message};
  log_error("metadata: {}; no further writes will be acknowledged, and the process must exit",
            to_string(error));
  wake_later();
  on_failure_(*error_);
}

}  // namespace covey
