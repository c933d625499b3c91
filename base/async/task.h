// Task<T>: a lazy coroutine that runs on one loop and is awaited exactly once.
//
// A Task starts when it is awaited. An awaited child that finishes without suspending returns to
// its parent on the same stack level, so a loop of a million synchronous awaits uses constant stack
// (textbook symmetric transfer does not under GCC 12's sanitizers). Nothing cancels a Task from
// outside: a Task that waits takes a deadline or a Scope, and every Task is joined before it is
// destroyed.
#pragma once

#include <coroutine>
#include <new>
#include <optional>
#include <utility>

#include "base/core/check.h"

namespace covey {

template <class T>
class Task;

namespace detail {

struct PromiseBase {
  std::coroutine_handle<> waiter;

  std::suspend_always initial_suspend() noexcept { return {}; }
  struct Final {
    std::coroutine_handle<> waiter;
    bool await_ready() noexcept { return false; }
    // The waiter may destroy this coroutine while it runs, so no member is used afterwards.
    void await_suspend(std::coroutine_handle<>) noexcept {
      if (auto next = waiter) next.resume();
    }
    void await_resume() noexcept {}
  };
  Final final_suspend() noexcept { return {waiter}; }
  void unhandled_exception() noexcept { CHECK(!"unhandled exception in a coroutine"); }
};

// A union, because std::optional would instantiate six classes for every T.
template <class T>
struct Promise : PromiseBase {
  union {
    T value;
  };
  bool has_value = false;

  Promise() {}  // NOLINT(modernize-use-equals-default): the union would delete it
  ~Promise() {
    if (has_value) value.~T();
  }
  Task<T> get_return_object();
  template <class U>
  void return_value(U&& result) {
    new (&value) T(static_cast<U&&>(result));
    has_value = true;
  }
  T take() { return static_cast<T&&>(value); }
};

template <>
struct Promise<void> : PromiseBase {
  Task<void> get_return_object();
  void return_void() noexcept {}
  void take() noexcept {}
};

}  // namespace detail

template <class T>
class [[nodiscard]] Task {
 public:
  using promise_type = detail::Promise<T>;
  using Handle = std::coroutine_handle<promise_type>;

  explicit Task(Handle handle) : handle_(handle) {}
  Task(Task&& other) noexcept : handle_(other.handle_) { other.handle_ = {}; }
  Task& operator=(Task&& other) noexcept {
    if (this != &other) {
      if (handle_) handle_.destroy();
      handle_ = std::exchange(other.handle_, {});
    }
    return *this;
  }
  ~Task() {
    if (handle_) handle_.destroy();
  }

  auto operator co_await() && noexcept {
    struct Awaiter {
      Handle child;
      bool await_ready() noexcept { return false; }
      bool await_suspend(std::coroutine_handle<> parent) noexcept {
        child.resume();
        if (child.done()) return false;
        child.promise().waiter = parent;
        return true;
      }
      T await_resume() { return child.promise().take(); }
    };
    return Awaiter{handle_};
  }

 private:
  Handle handle_;
};

namespace detail {
template <class T>
Task<T> Promise<T>::get_return_object() {
  return Task<T>(std::coroutine_handle<Promise<T>>::from_promise(*this));
}
inline Task<void> Promise<void>::get_return_object() {
  return Task<void>(std::coroutine_handle<Promise<void>>::from_promise(*this));
}
}  // namespace detail

}  // namespace covey
