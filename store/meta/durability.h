// Durability: how far the journal is synced, who waits for that, and whether the disk failed: then
// nothing more becomes durable.
//
// Loop thread only.
#pragma once

#include <coroutine>
#include <deque>
#include <functional>
#include <memory>
#include <optional>

#include "base/async/loop.h"
#include "base/async/task.h"
#include "base/core/result.h"
#include "store/meta/kv.h"

namespace covey {

class Durability {
 public:
  // `on_wait` is called when somebody begins to wait; `on_failure` once, when the disk has failed.
  Durability(Loop& loop, std::function<void()> on_wait,
             std::function<void(const Error&)> on_failure);
  // REQUIRES: nobody waits.
  ~Durability();

  KvVersion version() const { return version_; }
  void reached(KvVersion version) { version_ = version; }
  // Completes when everything up to `version` is durable. Errors: kIo.
  Task<Status> wait(KvVersion version);
  // Whether somebody has asked for more than is durable.
  bool is_wanted() const { return wanted_ > version_; }
  // Those who waited for what is durable by now go on, in a later turn of the loop.
  void wake_later();

  bool failed() const { return error_.has_value(); }
  // REQUIRES: failed().
  std::unexpected<Error> error() const { return fail(error_->code, error_->message); }
  // The state of the disk is unknown: nothing more is acknowledged.
  void stop(const Error& error);

 private:
  struct Waiter {
    KvVersion version;
    std::coroutine_handle<> handle;
  };
  struct Awaiter;
  void wake();

  Loop& loop_;
  std::function<void()> on_wait_;
  std::function<void(const Error&)> on_failure_;
  KvVersion version_ = 0, wanted_ = 0;
  std::optional<Error> error_;
  std::deque<Waiter> waiters_;  // by version
  bool wake_posted_ = false;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace covey
